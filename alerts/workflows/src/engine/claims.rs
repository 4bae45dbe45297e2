//! Decides what a member does about an attempt that is claimed and has no report yet.
//!
//! This is what keeps a step from running twice: only the process that made a claim performs the attempt, and only
//! once no earlier member can have claimed it unseen.

use super::Flight;

/// How many turns a claim outlasts its attempt's time limit: the claimant may wait one before it acts, its report takes
/// one to arrive, and one is a margin.
const TURNS_UNTIL_LOST: i64 = 3;

/// What a member knows about the claims of one attempt.
pub(super) struct Claims {
    /// Whether this member is the first in the order.
    pub(super) is_first: bool,
    /// Whether a member before this one has claimed the attempt.
    pub(super) has_earlier_claimant: bool,
    pub(super) has_other_claimant: bool,
    /// The time since this member first saw a claim.
    pub(super) age_ms: i64,
    /// The time in which a record reaches every connected member.
    pub(super) turn_ms: i64,
    /// The longest time that the attempt may take.
    pub(super) attempt_ms: i64,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Wait,
    Perform,
    /// Drops this process's claim, and leaves the attempt to an earlier member.
    GiveWay,
    /// Records that the attempt may or may not have had its effect.
    ReportLost,
}

impl Claims {
    /// `flight` is how far this process is with the attempt, if it has claimed it.
    pub(super) fn decide(&self, flight: Option<&Flight>) -> Decision {
        match flight {
            Some(Flight::Claimed) => self.decide_as_claimant(),
            // It is too late to give way, and this process writes the report.
            Some(Flight::Performing | Flight::Finished(_)) => Decision::Wait,
            None => self.decide_as_observer(),
        }
    }

    fn decide_as_claimant(&self) -> Decision {
        if self.has_earlier_claimant {
            return Decision::GiveWay;
        }
        // An earlier member's claim may still be on its way.
        if !self.is_first && self.age_ms < self.turn_ms {
            return Decision::Wait;
        }
        Decision::Perform
    }

    fn decide_as_observer(&self) -> Decision {
        // The claim is from an earlier process of this member, which may have acted and will never report.
        if !self.has_other_claimant {
            return Decision::ReportLost;
        }
        if self.age_ms >= self.attempt_ms + TURNS_UNTIL_LOST * self.turn_ms {
            return Decision::ReportLost;
        }
        Decision::Wait
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: Claims = Claims {
        is_first: false,
        has_earlier_claimant: false,
        has_other_claimant: false,
        age_ms: 0,
        turn_ms: 10,
        attempt_ms: 100,
    };
    const CONTESTED: Claims = Claims { has_earlier_claimant: true, has_other_claimant: true, ..OWN };

    #[test]
    fn a_claimant_acts_only_when_no_earlier_member_can_have_claimed() {
        let decide = |claims: Claims| claims.decide(Some(&Flight::Claimed));
        assert_eq!(decide(Claims { is_first: true, has_other_claimant: true, ..OWN }), Decision::Perform);
        assert_eq!(decide(Claims { age_ms: 9, ..OWN }), Decision::Wait);
        assert_eq!(decide(Claims { age_ms: 10, ..OWN }), Decision::Perform);
        assert_eq!(decide(Claims { age_ms: 10, ..CONTESTED }), Decision::GiveWay);
    }

    #[test]
    fn a_claim_is_lost_only_when_its_report_can_no_longer_come() {
        assert_eq!(OWN.decide(None), Decision::ReportLost);
        assert_eq!(Claims { age_ms: 129, ..CONTESTED }.decide(None), Decision::Wait);
        assert_eq!(Claims { age_ms: 130, ..CONTESTED }.decide(None), Decision::ReportLost);
        assert_eq!(Claims { age_ms: 130, ..CONTESTED }.decide(Some(&Flight::Performing)), Decision::Wait);
    }
}
