//! A deterministic runtime for openraft: one thread, and virtual time.
//!
//! Tasks run in rounds, in the order in which they were spawned. So the order of wake-ups, which is
//! random in tokio's watch channel, has no effect. When no task can run, the time jumps to the next
//! timer. A panic in any task fails the test.

use openraft::{AsyncRuntime, Instant, OptionalSend, TokioRuntime};
use parking_lot::Mutex;
use rand::SeedableRng;
use rand::rngs::StdRng;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Add, AddAssign, Sub, SubAssign};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;
use tokio::sync::oneshot;

/// Virtual time begins here, so that a timeout can be subtracted from it.
const START: Duration = Duration::from_secs(86_400);
/// The id of the future that `block_on` runs.
const MAIN_TASK: u64 = 0;

type Task = Pin<Box<dyn Future<Output = ()>>>;
type Runnable = Arc<Mutex<BTreeSet<u64>>>;

/// The state of the run on this thread.
#[derive(Default)]
struct Run {
    elapsed: Duration,
    seed: u64,
    /// The newest id of a task or a timer.
    last_id: u64,
    tasks: BTreeMap<u64, (Task, Waker)>,
    timers: BTreeMap<(SimInstant, u64), Waker>,
    runnable: Runnable,
}

thread_local!(static RUN: RefCell<Run> = RefCell::default());

impl Run {
    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Returns the waker of a new task, which can run at once.
    fn waker_of(&self, id: u64) -> Waker {
        self.runnable.lock().insert(id);
        Arc::new(TaskWaker { id, runnable: Arc::clone(&self.runnable) }).into()
    }

    /// Returns the tasks that can run. Advances the time if there is none.
    fn next_round(&mut self) -> BTreeSet<u64> {
        if self.runnable.lock().is_empty() {
            let (next, _) = *self.timers.keys().next().expect("all tasks wait, and no timer runs");
            self.elapsed = next.0 - START;
            while let Some(timer) = self.timers.first_entry().filter(|it| it.key().0 == next) {
                timer.remove().wake();
            }
        }
        std::mem::take(&mut *self.runnable.lock())
    }
}

struct TaskWaker {
    id: u64,
    runnable: Runnable,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.runnable.lock().insert(self.id);
    }
}

fn poll_task(id: u64) {
    let Some((mut task, waker)) = RUN.with_borrow_mut(|run| run.tasks.remove(&id)) else { return };
    if task.as_mut().poll(&mut Context::from_waker(&waker)).is_pending() {
        RUN.with_borrow_mut(|run| run.tasks.insert(id, (task, waker)));
    }
}

/// Drops all tasks at the end of a run, also after a panic.
struct EndOfRun;

impl Drop for EndOfRun {
    fn drop(&mut self) {
        // A task may use the runtime while it is dropped.
        while let Some(task) = RUN.with_borrow_mut(|run| run.tasks.pop_first()) {
            drop(task);
        }
    }
}

/// The virtual time since the run began.
pub fn elapsed() -> Duration {
    RUN.with_borrow(|run| run.elapsed)
}

#[derive(Debug)]
pub struct SimRuntime {
    seed: u64,
}

impl SimRuntime {
    pub fn with_seed(seed: u64) -> SimRuntime {
        SimRuntime { seed }
    }
}

impl AsyncRuntime for SimRuntime {
    type JoinError = oneshot::error::RecvError;
    type JoinHandle<T: OptionalSend + 'static> = oneshot::Receiver<T>;
    type Sleep = Sleep;
    type Instant = SimInstant;
    type TimeoutError = &'static str;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = Timeout<T>;
    type ThreadLocalRng = StdRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = <TokioRuntime as AsyncRuntime>::Watch;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        let (sender, handle) = oneshot::channel();
        let task: Task = Box::pin(async move { drop(sender.send(future.await)) });
        RUN.with_borrow_mut(|run| {
            let id = run.next_id();
            let waker = run.waker_of(id);
            run.tasks.insert(id, (task, waker));
        });
        handle
    }

    /// Runs the work at once, because simulated disks do not block.
    fn spawn_blocking<F, T>(work: F) -> impl Future<Output = std::io::Result<T>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        std::future::ready(Ok(work()))
    }

    fn sleep(duration: Duration) -> Sleep {
        Self::sleep_until(SimInstant::now() + duration)
    }

    fn sleep_until(deadline: SimInstant) -> Sleep {
        Sleep { deadline, id: RUN.with_borrow_mut(Run::next_id) }
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(limit: Duration, future: F) -> Timeout<F> {
        Self::timeout_at(SimInstant::now() + limit, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: SimInstant,
        future: F,
    ) -> Timeout<F> {
        Timeout { future: Box::pin(future), limit: Self::sleep_until(deadline) }
    }

    fn is_panic(_: &Self::JoinError) -> bool {
        false
    }

    fn thread_rng() -> StdRng {
        StdRng::seed_from_u64(RUN.with_borrow_mut(|run| run.seed.rotate_left(32) ^ run.next_id()))
    }

    fn new(_threads: usize) -> SimRuntime {
        SimRuntime::with_seed(0)
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        RUN.set(Run { seed: self.seed, ..Run::default() });
        let _end = EndOfRun;
        let (mut future, waker) = (pin!(future), RUN.with_borrow(|run| run.waker_of(MAIN_TASK)));
        loop {
            for id in RUN.with_borrow_mut(Run::next_round) {
                if id != MAIN_TASK {
                    poll_task(id);
                } else if let Poll::Ready(output) =
                    future.as_mut().poll(&mut Context::from_waker(&waker))
                {
                    return output;
                }
            }
        }
    }
}

pub struct Sleep {
    deadline: SimInstant,
    id: u64,
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if self.deadline <= SimInstant::now() {
            return Poll::Ready(());
        }
        let waker = context.waker().clone();
        RUN.with_borrow_mut(|run| run.timers.insert((self.deadline, self.id), waker));
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        RUN.with_borrow_mut(|run| run.timers.remove(&(self.deadline, self.id)));
    }
}

pub struct Timeout<F> {
    future: Pin<Box<F>>,
    limit: Sleep,
}

impl<F: Future> Future for Timeout<F> {
    type Output = Result<F::Output, &'static str>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match self.future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Ok(output)),
            Poll::Pending => Pin::new(&mut self.limit).poll(context).map(|()| Err("timed out")),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SimInstant(Duration);

impl Instant for SimInstant {
    fn now() -> SimInstant {
        SimInstant(START + elapsed())
    }

    fn checked_add(&self, duration: Duration) -> Option<SimInstant> {
        self.0.checked_add(duration).map(SimInstant)
    }

    fn checked_sub(&self, duration: Duration) -> Option<SimInstant> {
        self.0.checked_sub(duration).map(SimInstant)
    }
}

impl Add<Duration> for SimInstant {
    type Output = SimInstant;

    fn add(self, duration: Duration) -> SimInstant {
        SimInstant(self.0 + duration)
    }
}

impl AddAssign<Duration> for SimInstant {
    fn add_assign(&mut self, duration: Duration) {
        self.0 += duration;
    }
}

impl Sub<Duration> for SimInstant {
    type Output = SimInstant;

    fn sub(self, duration: Duration) -> SimInstant {
        SimInstant(self.0 - duration)
    }
}

impl SubAssign<Duration> for SimInstant {
    fn sub_assign(&mut self, duration: Duration) {
        self.0 -= duration;
    }
}

impl Sub for SimInstant {
    type Output = Duration;

    fn sub(self, earlier: SimInstant) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}
