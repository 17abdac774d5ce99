package distdb.spec;

/** Which steps must satisfy the next-state relation: the simulator's --spec_steps. */
enum Steps {
  ALL,
  /** All but a node's first report after a crash. */
  EXCEPT_RESTARTS,
  /** None. Nor must the first state satisfy the initial predicate. */
  OFF
}
