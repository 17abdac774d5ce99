//! One height of Tendermint on Malachite's core driver, as a node for `distdb-sim fuzz --exec`.
//!
//! Tendermint assumes gossip, so an undecided node passes on what it has received, a little later.
//! A node that decides sends the proposal and its precommits, which the others take as a
//! certificate. With the argument `unchecked` they do not check what those votes are for: a bug.

mod context;

use context::{Kind, Number, Signed, HEIGHT};
use driver::{Driver, Input, Output};
use serde_json::{json, Value as Json};
use std::collections::{BTreeSet, VecDeque};
use types::*;

const TIMEOUT_MICROSECONDS: u64 = 30_000;
const ROUNDS_MAX: u64 = 1_000;

fn integer(json: &Json) -> u64 {
    json.as_u64().expect("the simulator sends an integer")
}

fn encode(message: &Signed) -> Json {
    let mut json = json!({
        "type": format!("{:?}", message.kind),
        "round": message.round.as_i64(),
        "value": message.value.value_or_default().0,
        "signer": message.signer.0,
    });
    if message.kind == Kind::Proposal {
        json["valid_round"] = json!(message.valid_round.as_i64());
    }
    json
}

/// Nothing for a message that is forged or malformed.
fn decode(json: &Json, nodes: Number) -> Option<Signed> {
    let round = |key: &str| Some(Round::new(json[key].as_u64().filter(|&r| r < ROUNDS_MAX)? as u32));
    let kind = match json["type"].as_str()? {
        "Proposal" => Kind::Proposal,
        "Prevote" => Kind::Prevote,
        "Precommit" => Kind::Precommit,
        _ => return None,
    };
    let message = Signed {
        kind,
        round: round("round")?,
        value: match json["value"].as_u64()? {
            0 => NilOrVal::Nil,
            value => NilOrVal::Val(Number(value)),
        },
        valid_round: round("valid_round").filter(|_| kind == Kind::Proposal).unwrap_or(Round::Nil),
        signer: Number(json["signer"].as_u64()?),
    };
    let is_proposer = message.signer == *nodes.select_proposer(&nodes, HEIGHT, message.round);
    (kind != Kind::Proposal || (is_proposer && message.value.is_val())).then_some(message)
}

fn commits(vote: &Signed, proposal: &Signed) -> bool {
    vote.kind == Kind::Precommit && (vote.round, vote.value) == (proposal.round, proposal.value)
}

struct Node {
    driver: Driver<Number>,
    me: Number,
    nodes: Number,
    value: Number,
    seen: BTreeSet<Signed>,
    inputs: VecDeque<Input<Number>>,
    timers: Vec<(u64, Timeout)>,
    gossip: VecDeque<(u64, Signed)>, // When to pass each on.
    calls: Vec<u64>,
    sends: Vec<Json>,
    decisions: Vec<Json>,
}

impl Node {
    fn new(event: &Json) -> Node {
        let (me, nodes) = (Number(integer(&event["node"])), Number(integer(&event["nodes"])));
        Node {
            driver: Driver::new(nodes, HEIGHT, nodes, me, Default::default()),
            me,
            nodes,
            value: Number(1 + integer(&event["random"]) % 99),
            seen: BTreeSet::new(),
            inputs: [Input::NewRound(HEIGHT, Round::new(0), Number(0))].into(),
            timers: vec![],
            gossip: VecDeque::new(),
            calls: vec![],
            sends: vec![],
            decisions: vec![],
        }
    }

    fn broadcast(&mut self, body: Json) {
        let others = (0..self.nodes.0).filter(|&to| to != self.me.0);
        self.sends.extend(others.map(|to| json!({"to": to, "body": body})));
    }

    /// As with gossip, the driver gets each signed message once.
    fn accept(&mut self, message: Signed) {
        if !self.seen.insert(message.clone()) {
            return;
        }
        let is_proposal = message.kind == Kind::Proposal;
        let signed = SignedMessage::new(message, ());
        let input =
            if is_proposal { Input::Proposal(signed, Validity::Valid) } else { Input::Vote(signed) };
        self.inputs.push_back(input);
    }

    fn accept_certificate(&mut self, body: &Json) -> Option<()> {
        let proposal = decode(&body["proposal"], self.nodes).filter(|p| p.kind == Kind::Proposal)?;
        let is_unchecked = std::env::args().any(|word| word == "unchecked");
        let votes: BTreeSet<Signed> = (body["votes"].as_array()?.iter())
            .filter_map(|vote| decode(vote, self.nodes))
            .filter(|vote| is_unchecked || commits(vote, &proposal))
            .collect();
        if 3 * votes.len() as u64 <= 2 * self.nodes.0 {
            return None;
        }
        self.seen.extend(votes.clone());
        let (round, value) = (proposal.round, proposal.value.value_or_default());
        self.accept(proposal);
        let votes = votes.into_iter().map(|vote| SignedMessage::new(vote, ())).collect();
        let certificate = CommitCertificate::new(HEIGHT, round, value, votes);
        self.inputs.push_back(Input::CommitCertificate(certificate));
        Some(())
    }

    fn carry_out(&mut self, output: Output<Number>, now: u64) {
        match output {
            Output::NewRound(height, round) => {
                let proposer = *self.nodes.select_proposer(&self.nodes, height, round);
                self.inputs.push_front(Input::NewRound(height, round, proposer));
            }
            Output::GetValue(_, round, _) => {
                self.inputs.push_back(Input::ProposeValue(round, self.value))
            }
            Output::ScheduleTimeout(timeout) => {
                let length = TIMEOUT_MICROSECONDS * (1 + timeout.round.as_i64() as u64);
                self.timers.push((now + length, timeout));
            }
            Output::Propose(message) | Output::Vote(message) => {
                self.broadcast(encode(&message));
                self.accept(message);
            }
            Output::Decide(_, proposal) => {
                let encoded = encode(&proposal);
                self.decisions.push(json!({"slot": HEIGHT.0, "value": encoded["value"]}));
                let votes = self.seen.iter().filter(|vote| commits(vote, &proposal));
                let votes: Vec<Json> = votes.map(encode).collect();
                self.broadcast(json!({"type": "Decision", "proposal": encoded, "votes": votes}));
            }
        }
    }

    fn handle(&mut self, event: &Json) -> Json {
        let now = integer(&event["now"]);
        if event["event"] == "call" {
            self.calls.push(integer(&event["id"]));
        } else if let Some(message) = decode(&event["body"], self.nodes) {
            if !self.seen.contains(&message) {
                self.gossip.push_back((now + 2 * TIMEOUT_MICROSECONDS, message.clone()));
            }
            self.accept(message);
        } else {
            self.accept_certificate(&event["body"]);
        }
        let (due, later): (Vec<_>, Vec<_>) = self.timers.iter().partition(|timer| timer.0 <= now);
        self.timers = later;
        self.inputs.extend(due.into_iter().map(|timer: (u64, _)| Input::TimeoutElapsed(timer.1)));
        while let Some(input) = self.inputs.pop_front() {
            if self.driver.step_is_commit() {
                continue;
            }
            for output in self.driver.process(input).expect("the driver takes the input") {
                self.carry_out(output, now);
            }
        }
        if self.driver.step_is_commit() {
            self.gossip.clear();
        }
        while let Some((_, message)) = self.gossip.front().filter(|next| next.0 <= now) {
            self.broadcast(encode(message));
            self.gossip.pop_front();
        }
        let times = self.timers.iter().map(|timer| timer.0);
        let wake = times.chain(self.gossip.front().map(|next| next.0)).min();
        let answered = if self.driver.step_is_commit() { self.calls.len() } else { 0 };
        json!({
            "send": std::mem::take(&mut self.sends),
            "decide": std::mem::take(&mut self.decisions),
            "reply": self.calls.drain(..answered).map(|id| json!({"id": id})).collect::<Vec<_>>(),
            "wake": wake,
        })
    }
}

fn main() {
    let mut node = None;
    for line in std::io::stdin().lines() {
        let event: Json = serde_json::from_str(&line.unwrap()).unwrap();
        if event["event"] == "init" {
            node = Some(Node::new(&event));
        }
        let mut answer = match &mut node {
            Some(node) => node.handle(&event),
            None => json!({
                "types": ["Proposal", "Prevote", "Precommit", "Decision"],
                "workload": "propose",
                // Liveness would take certificates of prevotes too. The driver counts only the
                // first of two conflicting ones, so a node can miss the polka that locked others.
                "claims": ["Agreement", "Totality"],
                "tolerates": ["duplication", "reordering", "byzantine"],
                "timeout": TIMEOUT_MICROSECONDS,
            }),
        };
        answer["step"] = event["step"].clone();
        println!("{}", answer.to_string());
    }
}
