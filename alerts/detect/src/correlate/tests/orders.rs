//! Verifies that every arrival order of five findings yields the same episodes.

use super::fixtures::*;
use crate::Correlator;

/// Returns all permutations of the numbers below `count`.
fn orders(count: usize) -> Vec<Vec<usize>> {
    let Some(last) = count.checked_sub(1) else { return vec![Vec::new()] };
    let insert = |order: &Vec<usize>, place| {
        let mut order = order.clone();
        order.insert(place, last);
        order
    };
    orders(last).iter().flat_map(|order| (0..count).map(move |place| insert(order, place))).collect()
}

#[test]
fn each_of_120_orders_makes_the_same_episodes() {
    let events = [("a", 0), ("b", 4), ("a", 4), ("c", 9), ("b", 15)];
    let events: Vec<Found> =
        events.iter().zip(1..).map(|((by, second), number)| found(by, second * SECOND, number)).collect();
    let orders = orders(events.len());
    assert_eq!(orders.len(), 120);
    let mut holding = 0;
    for test in tests() {
        let rules = rules(test.clone());
        let wanted = at_once(&rules, &events);
        for order in &orders {
            let mut correlator = Correlator::new(&rules);
            for place in order {
                events[*place].findings(&rules).iter().for_each(|finding| correlator.add(finding));
                correlator.settle(NOW);
            }
            assert_eq!(episodes(&correlator), wanted, "{test:?} in the order {order:?}");
        }
        holding += usize::from(!wanted.is_empty());
    }
    assert!(holding > 10, "only {holding} kinds make episodes of these");
}
