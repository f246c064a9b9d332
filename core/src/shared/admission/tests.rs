//! Checks both tables for every combination of their inputs.

use alloc::string::String;
use alloc::vec::Vec;

use super::*;

const RANKS: &str = "
    order       source  trust       held_mark       is_held_ahead  restores  result
    Greater     *       *           *               *              *         Wins
    Less|Equal  Peer    *           Ahead|Dead      *              *         Unopposed
    Less        Peer    *           None            *              *         Loses
    Equal       Peer    *           None            *              false     Loses
    Equal       Peer    *           None            *              true      Unopposed
    Less|Equal  File    Sound       Ahead           *              *         Unopposed
    Less|Equal  File    Sound       None            true           *         Unopposed
    Less|Equal  File    Sound       Dead            true           *         Unopposed
    Less        File    Sound       None            false          *         Loses
    Equal       File    Sound       None            false          false     Loses
    Equal       File    Sound       None            false          true      Unopposed
    Less        File    Sound       Dead            false          *         Loses
    Equal       File    Sound       Dead            false          false     Loses
    Equal       File    Sound       Dead            false          true      Unopposed
    Less        File    Ahead|Dead  *               *              *         Loses
    Equal       File    Ahead|Dead  None            *              *         Unopposed
    Equal       File    Ahead       Ahead           *              *         Loses
    Equal       File    Ahead       Dead            *              *         Unopposed
    Equal       File    Dead        Ahead           *              *         Unopposed
    Equal       File    Dead        Dead            *              *         Loses";

const VERDICTS: &str = "
    rank            source  trust       is_kept  exceeds  result
    Loses           *       *           *        *        KeepHeld
    Wins|Unopposed  Peer    Dead        *        *        Object
    Wins|Unopposed  Peer    Ahead       *        *        RefuseAhead
    Wins            Peer    Sound       *        false    Store
    Wins            Peer    Sound       *        true     RefuseLimit(ValueBytes)
    Unopposed       Peer    Sound       true     false    Store
    Unopposed       Peer    Sound       true     true     RefuseLimit(ValueBytes)
    Unopposed       *       Sound       false    *        Forget
    Wins            File    *           *        *        Store
    Unopposed       File    Ahead|Dead  *        *        Store
    Unopposed       File    Sound       true     *        Store";

/// Returns the results of all rows that match a case. Exactly one row must.
fn results<'a>(table: &'a str, case: &str) -> Vec<&'a str> {
    let mut results = Vec::new();
    for row in table.trim().lines().skip(1) {
        let mut cells = row.split_whitespace().zip(case.split(' '));
        if cells.all(|(cell, fact)| cell == "*" || cell.split('|').any(|one| one == fact)) {
            results.extend(row.split_whitespace().last());
        }
    }
    results
}

fn sources_and_trusts() -> impl Iterator<Item = (WriteSource, Trust)> {
    let trusts = [Trust::Sound, Trust::Ahead, Trust::Dead];
    trusts.into_iter().flat_map(|trust| [(WriteSource::Peer, trust), (WriteSource::File, trust)])
}

#[test]
fn every_contest_has_the_rank_of_its_row() {
    let marks = [None, Some(Withheld::Ahead), Some(Withheld::Dead)];
    for (source, trust) in sources_and_trusts() {
        for order in [Ordering::Less, Ordering::Equal, Ordering::Greater] {
            for held_mark in marks {
                let mark = held_mark.map_or(String::from("None"), |mark| format!("{mark:?}"));
                for bits in 0..4 {
                    let [is_held_ahead, restores_value] = [1, 2].map(|b| bits & b > 0);
                    let flags = format!("{is_held_ahead} {restores_value}");
                    let case = format!("{order:?} {source:?} {trust:?} {mark} {flags}");
                    let contest = Contest { order, held_mark, is_held_ahead, restores_value };
                    let found = format!("{:?}", rank(source, trust, contest));
                    assert_eq!(results(RANKS, &case), [found], "{case}");
                }
            }
        }
    }
}

#[test]
fn every_write_has_the_verdict_of_its_row() {
    for (source, trust) in sources_and_trusts() {
        for rank in [Rank::Wins, Rank::Unopposed, Rank::Loses] {
            for is_kept in [true, false] {
                for exceeds in [None, Some(Limit::ValueBytes)] {
                    let case =
                        format!("{rank:?} {source:?} {trust:?} {is_kept} {}", exceeds.is_some());
                    let found = format!("{:?}", verdict(source, trust, rank, is_kept, exceeds));
                    assert_eq!(results(VERDICTS, &case), [found], "{case}");
                }
            }
        }
    }
}
