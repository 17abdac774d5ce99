//! The types that Malachite is generic over. Signatures are empty, since the simulator vouches for
//! each `signer`.

use types::*;

/// A height, an address, a validator, a value, or the size of the cluster.
#[derive(Copy, Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number(pub u64);

#[derive(Copy, Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Proposal,
    Prevote,
    Precommit,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Signed {
    pub kind: Kind,
    pub round: Round,
    pub value: NilOrVal<Number>,
    pub valid_round: Round,
    pub signer: Number,
}

pub const HEIGHT: Number = Number(1);

static VALIDATORS: [Number; 64] = {
    let mut all = [Number(0); 64];
    let mut i = 0;
    while i < all.len() {
        all[i] = Number(i as u64);
        i += 1;
    }
    all
};

impl std::fmt::Display for Number {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result { self.0.fmt(f) }
}
impl Address for Number {}
impl Value for Number {
    type Id = Number;
    fn id(&self) -> Number { *self }
}
impl Height for Number {
    const ZERO: Number = Number(0);
    const INITIAL: Number = HEIGHT;
    fn increment_by(&self, n: u64) -> Number { Number(self.0 + n) }
    fn decrement_by(&self, n: u64) -> Option<Number> { self.0.checked_sub(n).map(Number) }
    fn as_u64(&self) -> u64 { self.0 }
}
impl ProposalPart<Number> for Number {
    fn is_first(&self) -> bool { true }
    fn is_last(&self) -> bool { true }
}
impl Validator<Number> for Number {
    fn address(&self) -> &Number { self }
    fn public_key(&self) -> &() { &() }
    fn voting_power(&self) -> u64 { 1 }
}
impl ValidatorSet<Number> for Number {
    fn count(&self) -> usize { self.0 as usize }
    fn total_voting_power(&self) -> u64 { self.0 }
    fn get_by_address(&self, id: &Number) -> Option<&Number> { self.get_by_index(id.0 as usize) }
    fn get_by_index(&self, i: usize) -> Option<&Number> { VALIDATORS[..self.count()].get(i) }
}
impl SigningScheme for Number {
    type DecodingError = Number;
    type Signature = ();
    type PublicKey = ();
    type PrivateKey = ();
    fn decode_signature(_: &[u8]) -> Result<(), Number> { Ok(()) }
    fn encode_signature(_: &()) -> Vec<u8> { vec![] }
}
impl Proposal<Number> for Signed {
    fn height(&self) -> Number { HEIGHT }
    fn round(&self) -> Round { self.round }
    fn pol_round(&self) -> Round { self.valid_round }
    fn validator_address(&self) -> &Number { &self.signer }
    fn take_value(self) -> Number { self.value.value_or_default() }
    fn value(&self) -> &Number {
        match &self.value {
            NilOrVal::Val(value) => value,
            NilOrVal::Nil => unreachable!("a proposal has a value"),
        }
    }
}
impl Vote<Number> for Signed {
    fn height(&self) -> Number { HEIGHT }
    fn round(&self) -> Round { self.round }
    fn validator_address(&self) -> &Number { &self.signer }
    fn value(&self) -> &NilOrVal<Number> { &self.value }
    fn take_value(self) -> NilOrVal<Number> { self.value }
    fn vote_type(&self) -> VoteType {
        if self.kind == Kind::Prevote { VoteType::Prevote } else { VoteType::Precommit }
    }
    fn extension(&self) -> Option<&SignedExtension<Number>> { None }
    fn take_extension(&mut self) -> Option<SignedExtension<Number>> { None }
    fn extend(self, _: SignedExtension<Number>) -> Signed { self }
}
impl Context for Number {
    type Address = Number;
    type Height = Number;
    type ProposalPart = Number;
    type Validator = Number;
    type ValidatorSet = Number;
    type Value = Number;
    type SigningScheme = Number;
    type Proposal = Signed;
    type Vote = Signed;
    type Extension = ();

    fn select_proposer<'a>(&self, all: &'a Number, _: Number, round: Round) -> &'a Number {
        &VALIDATORS[(round.as_i64() as u64 % all.0) as usize]
    }
    fn new_proposal(&self, _: Number, round: Round, v: Number, pol: Round, by: Number) -> Signed {
        let value = NilOrVal::Val(v);
        Signed { kind: Kind::Proposal, round, value, valid_round: pol, signer: by }
    }
    fn new_prevote(&self, _: Number, round: Round, value: NilOrVal<Number>, by: Number) -> Signed {
        Signed { kind: Kind::Prevote, round, value, valid_round: Round::Nil, signer: by }
    }
    fn new_precommit(&self, h: Number, round: Round, v: NilOrVal<Number>, by: Number) -> Signed {
        Signed { kind: Kind::Precommit, ..self.new_prevote(h, round, v, by) }
    }
}
