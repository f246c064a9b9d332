//! The node, as the handlers of requests use it.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use plasmid::{News, Node};
use tokio::sync::{Mutex, watch};

/// The minimum time between two announcements of changes. A key that is written several times
/// within it is sent once.
const NEWS_INTERVAL: Duration = Duration::from_millis(50);

pub(super) struct AgentState {
    node: Arc<Node>,
    pub(super) allows_writes: bool,
    /// The node's limit `value_bytes`, which is also the limit of a request's body.
    pub(super) max_value_bytes: u64,
    /// Only one request reads at a time. So any number of clients compete with the node for its
    /// lock like one reader, and hold one page of changes.
    reading: Arc<Mutex<()>>,
    /// Writes have their own queue, because they may wait for the disk.
    writing: Arc<Mutex<()>>,
    news: watch::Sender<()>,
}

impl AgentState {
    pub(super) fn new(node: Arc<Node>, allows_writes: bool) -> Result<AgentState, plasmid::Error> {
        let max_value_bytes = node.host().read(|host| host.config().limits.value_bytes)?;
        let (reading, writing, news) = Default::default();
        Ok(AgentState { node, allows_writes, max_value_bytes, reading, writing, news })
    }

    /// Runs `work` after all earlier reads, in a thread that may block.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Node) -> Result<T, plasmid::Error> + Send + 'static,
    ) -> Result<T, plasmid::Error> {
        self.run_queued(&self.reading, work).await
    }

    /// Runs `work` after all earlier writes, in a thread that may block.
    pub(super) async fn write<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Node) -> Result<T, plasmid::Error> + Send + 'static,
    ) -> Result<T, plasmid::Error> {
        self.run_queued(&self.writing, work).await
    }

    async fn run_queued<T: Send + 'static>(
        &self,
        queue: &Arc<Mutex<()>>,
        work: impl FnOnce(&Node) -> Result<T, plasmid::Error> + Send + 'static,
    ) -> Result<T, plasmid::Error> {
        let guard = queue.clone().lock_owned().await;
        let node = self.node.clone();
        let task = tokio::task::spawn_blocking(move || {
            // The thread keeps the lock even if the client disconnects.
            let _guard = guard;
            work(&node)
        });
        task.await.unwrap_or(Err(plasmid::Error::Panicked))
    }

    /// Returns a receiver that is notified when the node may have new changes.
    pub(super) fn subscribe(&self) -> watch::Receiver<()> {
        self.news.subscribe()
    }

    /// Notifies the subscribers of changes. Returns only after an error.
    pub(super) async fn announce_news(&self) -> Result<(), Box<dyn Error>> {
        let wakeups = self.wakeups()?;
        loop {
            wakeups.wait_async().await?;
            self.news.send_replace(());
            tokio::time::sleep(NEWS_INTERVAL).await;
        }
    }

    /// Returns a way to wait for changes without the delay of [`subscribe`](AgentState::subscribe).
    pub(super) fn wakeups(&self) -> Result<News, plasmid::Error> {
        self.node.host().news()
    }
}
