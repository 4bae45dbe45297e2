//! Tests the runner by polling it by hand, so that no result depends on how fast the machine is.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use vigil_backend::Boxed;

use super::*;

const HOUR: Duration = Duration::from_secs(3_600);

enum Step {
    Return(Next),
    RaiseAndWait(Signal),
    Fail,
    Panic,
}

/// A worker that takes one step in each round, and notes what is called.
#[derive(Clone)]
struct Scripted {
    steps: Arc<Mutex<VecDeque<Step>>>,
    calls: Arc<Mutex<Vec<&'static str>>>,
}

impl Scripted {
    fn new(steps: impl Into<VecDeque<Step>>) -> Scripted {
        Scripted { steps: Arc::new(Mutex::new(steps.into())), calls: Arc::default() }
    }

    fn calls(&self) -> String {
        self.calls.lock().join(" ")
    }
}

impl BlockingWorker for Scripted {
    fn round(&mut self) -> Outcome {
        self.calls.lock().push("round");
        match self.steps.lock().pop_front().unwrap_or(Step::Return(Next::OnChange)) {
            Step::Return(next) => Ok(next),
            Step::RaiseAndWait(signal) => {
                signal.raise();
                Ok(Next::OnChange)
            }
            Step::Fail => Err("the disk is full".into()),
            Step::Panic => panic!("the text of an event"),
        }
    }

    fn after_panic(&mut self) {
        self.calls.lock().push("after_panic");
    }

    fn finish(&mut self) {
        self.calls.lock().push("finish");
    }
}

impl Worker for Scripted {
    async fn round(&mut self) -> Outcome {
        BlockingWorker::round(self)
    }
}

/// Lets a runner do all that needs no time. Returns whether it has ended.
async fn settle(runner: &mut Boxed<'static, ()>) -> bool {
    for _ in 0..20 {
        if futures::poll!(&mut *runner).is_ready() {
            return true;
        }
        tokio::task::yield_now().await;
    }
    false
}

fn workers() -> Workers {
    Workers::new(Latch::default())
}

fn details(workers: &Workers, now: Instant) -> Vec<String> {
    workers.problems(now).into_iter().map(|problem| problem.detail).collect()
}

#[tokio::test]
async fn a_change_during_a_round_causes_another_and_several_changes_share_one() {
    let (first, second) = (Signal::default(), Signal::default());
    let worker = Scripted::new([Step::RaiseAndWait(second.clone())]);
    let plan = Plan::new("w").wake_on(first.changes()).wake_on(second.changes());
    let mut runner = run(&workers(), plan, worker.clone());
    settle(&mut runner).await;
    assert_eq!(worker.calls(), "round round");

    first.raise();
    second.raise();
    settle(&mut runner).await;
    assert_eq!(worker.calls(), "round round round");

    drop(first);
    settle(&mut runner).await;
    assert_eq!(worker.calls(), "round round round", "a sender that has gone wakes nobody");
}

#[tokio::test]
async fn only_the_stop_ends_a_pause_a_backoff_or_a_debounce() {
    let cases = [
        (Plan::new("w"), Step::Return(Next::After(HOUR))),
        (Plan::new("w").retry(Backoff::constant(HOUR)), Step::Fail),
        (Plan::new("w").debounce(HOUR), Step::Return(Next::OnChangeOrAfter(Duration::MAX))),
    ];
    for (plan, step) in cases {
        let (workers, signal, worker) = (workers(), Signal::default(), Scripted::new([step]));
        let mut runner = run(&workers, plan.wake_on(signal.changes()), worker.clone());
        settle(&mut runner).await;
        signal.raise();
        assert!(!settle(&mut runner).await);
        workers.stop.open();
        assert!(settle(&mut runner).await);
        assert_eq!(worker.calls(), "round");
    }
}

#[tokio::test]
async fn a_worker_can_have_its_own_start_and_stop() {
    let (workers, start, stop, worker) = (workers(), Latch::default(), Latch::default(), Scripted::new([]));
    let mut runner = run(&workers, Plan::new("w").start_when(&start).stop_when(&stop), worker.clone());
    workers.stop.open();
    assert!(!settle(&mut runner).await);
    assert_eq!(worker.calls(), "");
    start.open();
    settle(&mut runner).await;
    assert_eq!(worker.calls(), "round");
    stop.open();
    assert!(settle(&mut runner).await);
}

#[tokio::test]
async fn a_panic_is_a_problem_at_once_and_a_single_error_is_none() {
    let (workers, begun) = (workers(), Instant::now());
    for (name, step) in [("failing", Step::Fail), ("panicking", Step::Panic)] {
        let mut runner = run(&workers, Plan::new(name), Scripted::new([step]));
        while workers.last_error(name).is_none() {
            assert!(futures::poll!(&mut runner).is_pending());
        }
    }
    assert_eq!(workers.last_error("failing").as_deref(), Some("the disk is full"));
    for now in [begun, begun + HOUR] {
        assert_eq!(details(&workers, now), ["the background work `panicking` is stuck: an internal error occurred"]);
    }
}

#[test]
fn errors_are_a_problem_once_they_have_recurred_for_a_while() {
    let (workers, begun) = (workers(), Instant::now());
    let record = workers.register(&Plan::new("w"));
    let fail_after = |time| {
        record.lock().end(Next::Now, Some(registry::Cause::Error("the disk is full".to_owned())), begun + time);
        details(&workers, begun + time)
    };
    assert!(fail_after(Duration::ZERO).is_empty());
    assert!(fail_after(Duration::from_secs(1)).is_empty());
    assert_eq!(fail_after(HOUR), ["the background work `w` is stuck: the disk is full"]);
}

#[test]
fn a_round_that_does_not_end_is_a_problem_unless_rounds_are_long() {
    let (workers, begun) = (workers(), Instant::now());
    for plan in [Plan::new("short"), Plan::new("long").long_rounds()] {
        workers.register(&plan).lock().begin(begun);
    }
    assert!(details(&workers, begun + ROUND_TIME_MAX).is_empty());
    let problems = details(&workers, begun + HOUR);
    assert!(matches!(&problems[..], [only] if only.contains("`short`")), "{problems:?}");
}

#[tokio::test]
async fn a_blocking_worker_recovers_from_errors_and_panics_and_then_finishes() {
    for plan in [Plan::new("w"), Plan::new("w").niceness(1), Plan::new("w").own_thread()] {
        let workers = workers();
        let deadline = Step::Return(Next::OnChangeOrAfter(Duration::from_millis(1)));
        let worker = Scripted::new([Step::Fail, Step::Panic, deadline, Step::Return(Next::Never)]);
        let plan = Plan { panic_backoff: Backoff::constant(Duration::ZERO), ..plan };
        run_blocking(&workers, plan.retry(Backoff::constant(Duration::ZERO)), worker.clone()).await;
        assert_eq!(worker.calls(), "round round after_panic round round finish");
        assert!(details(&workers, Instant::now() + HOUR).is_empty());

        let mut metrics = vigil_backend::Metrics::default();
        workers.collect_metrics(&mut metrics);
        assert!(metrics.into_text().contains("vigil_worker_failures_total{worker=\"w\"} 2\n"));
    }
}

#[tokio::test]
async fn a_barrier_waits_for_the_rounds_that_are_due_and_causes_no_others() {
    let change = Signal::default();
    let plan = Plan::new("w").wake_on(change.changes()).debounce(HOUR);
    let steps = [Next::OnChangeOrAfter(HOUR), Next::Poll(HOUR), Next::After(HOUR)];
    let worker = Scripted::new(steps.map(Step::Return));
    let workers = workers();
    let mut runner = run(&workers, plan, worker.clone());
    // Returns who owed a round, and how many rounds there have been once the barrier is passed.
    let mut pass_barrier = async || {
        let since = Instant::now();
        let owing = workers.hurry_rounds(since).join(" ");
        settle(&mut runner).await;
        assert_eq!(workers.hurry_rounds(since), [""; 0]);
        (owing, worker.calls.lock().len())
    };

    assert_eq!(pass_barrier().await, ("w".to_owned(), 1), "the first round");
    assert_eq!(pass_barrier().await, (String::new(), 1), "nothing has changed");
    change.raise();
    assert_eq!(pass_barrier().await, ("w".to_owned(), 2), "a change, without its debounce");
    assert_eq!(pass_barrier().await, ("w".to_owned(), 3), "a worker that polls");
    change.raise();
    assert_eq!(pass_barrier().await, (String::new(), 3), "no change ends a pause");
}
