# A fuzz campaign of the simulator in eight shards. IMAGE.md explains it.
apiVersion: batch/v1
kind: Job
metadata:
  name: distdb-fuzz
spec:
  completionMode: Indexed
  completions: 8  # The N of --shard=auto/N.
  parallelism: 8
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget}]
      # A seed has failed, and would fail again. The other shards go on.
      - action: FailIndex
        onExitCodes: {operator: In, values: [1]}
      # Bad flags.
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: fuzz
          image: distdb:VERSION
          command: ["/usr/bin/distdb-sim"]
          # --jobs should equal the CPU request; by default it is the machine's number of CPUs.
          args: ["fuzz", "--mode=all", "--first_seed=1", "--seeds=100000",
                 "--shard=auto/8", "--jobs=1"]
          resources:
            requests: {cpu: "1", memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
