//! The driver of the simulated nodes. It passes events to their engines, and performs the actions.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use plasmid_core::wire::Message;
use plasmid_core::{Change, Filter};

use crate::node::engine::Engine;
use crate::node::engine::io::{Action, Ends, EngineEvent, Found, Job, Now, Stored};
use crate::node::net::storage;
use crate::node::seeds::{ANY_PORT, FIRST_PORT, Seed};
use crate::node::simulation::cluster::{Happening, SEEDS, Task};
use crate::node::simulation::process::{Process, Socket};
use crate::node::simulation::tcp::{Cluster, Segment};
use crate::sys::fake_disk::FakeDisk;

/// The start of every value that a simulated program writes. The time of the write follows.
const MARKER: &[u8] = b"written at ";

/// The time in which a driver reads from all sockets that are ready.
const POLL: Duration = Duration::from_micros(50);

impl Cluster {
    /// Runs the simulation for `time`.
    pub(super) fn advance(&mut self, time: Duration) {
        let end = self.now + time;
        while let Some(next) = self.queue.first_entry().filter(|next| next.key().0 <= end) {
            let ((now, _), (at, happening)) = next.remove_entry();
            self.now = now;
            match happening {
                Happening::Start => self.start(at),
                Happening::Deliver(socket) => self.receive(socket),
                Happening::In(number, task) => match &self.nodes[at].process {
                    Some(process) if process.number != number => {}
                    Some(process) if process.paused_until > now => {
                        self.schedule_task(process.paused_until - now, at, task);
                    }
                    Some(_) => self.run(at, task),
                    None => {}
                },
            }
        }
        self.now = end;
    }

    /// Runs the simulation until `is_over` returns `true`. Returns `false` if `time` passes first.
    pub(super) fn run_until(&mut self, time: Duration, is_over: impl Fn(&Cluster) -> bool) -> bool {
        let end = self.now + time;
        while !is_over(self) {
            if self.now >= end {
                return false;
            }
            self.advance(Duration::from_millis(100));
        }
        true
    }

    /// Starts or restarts the process of a node.
    pub(super) fn start(&mut self, at: usize) {
        self.exit(at);
        self.knock(at);
        let number = self.next_number();
        let wall = self.wall_clock(at);
        self.nodes[at].start(number, self.now, wall, self.per_machine as u16);
        self.perform_actions(at);
    }

    /// Asks for the port of a node that is about to start, if a sibling has borrowed it.
    fn knock(&mut self, at: usize) {
        let Some(port) = self.nodes[at].port else { return };
        let mut siblings = self.on_machine(self.nodes[at].machine);
        let Some(borrower) = siblings.find(|it| self.nodes[*it].listens_on(port)) else { return };
        let [local, remote] = [port, 1].map(|port| (Ipv4Addr::LOCALHOST, port).into());
        let id = self.process(borrower).engine.new_id();
        self.handle(borrower, EngineEvent::Accepted(id, Ends { local, remote }));
        self.handle(borrower, EngineEvent::Closed(id));
        self.perform_actions(borrower);
        assert!(!self.nodes[borrower].listens_on(port), "node {borrower} keeps the port {port}");
    }

    /// Ends the process of a node. The operating system closes its connections.
    pub(super) fn exit(&mut self, at: usize) {
        let sockets = self.nodes[at].kill().map(|process| process.sockets).unwrap_or_default();
        sockets.into_values().flatten().for_each(|socket| self.close(socket));
    }

    /// Switches off the machine of a node, which therefore closes no connections.
    pub(super) fn power_off(&mut self, at: usize) {
        let sockets = self.nodes[at].kill().map(|process| process.sockets).unwrap_or_default();
        self.nodes[at].is_powered_off = true;
        for (number, side) in sockets.into_values().flatten() {
            self.connections.entry(number).and_modify(|connection| connection[side].id = None);
        }
    }

    fn process(&mut self, at: usize) -> &mut Process {
        self.set_clock(at);
        self.nodes[at].process.as_mut().expect("a running node")
    }

    fn run(&mut self, at: usize, task: Task) {
        let now = self.now;
        let wall = self.wall_clock(at);
        let process = self.process(at);
        match task {
            Task::Wake if process.wakes_at > now => return,
            Task::Wake => {
                process.wakes_at = Duration::MAX;
                self.begin_poll(at);
            }
            Task::Store(job) => {
                let stored = self.store(at, &job, wall);
                self.handle(at, EngineEvent::Stored(job, stored));
            }
            Task::Write { is_shared } => {
                let nanos = (now.as_nanos() as u64).to_be_bytes();
                let host = &process.host;
                let key = nanos;
                let value = [MARKER, &nanos].concat();
                // A node that has left refuses own writes.
                let _ =
                    if is_shared { host.shared().set(key, value) } else { host.set(key, value) };
            }
            Task::Connected(id, ends, server) if process.sockets.contains_key(&id) => {
                let client = (at, process.number);
                let socket = self.open(id, ends, [client, server]);
                self.process(at).sockets.insert(id, Some(socket));
                self.handle(at, EngineEvent::Connected(id, ends));
            }
            Task::Retry(id, to) if process.sockets.contains_key(&id) => self.connect(at, id, to),
            Task::Connected(..) | Task::Retry(..) => {}
            Task::Refused(id) => {
                process.sockets.remove(&id);
                self.handle(
                    at,
                    EngineEvent::ConnectFailed(id, ErrorKind::ConnectionRefused.into()),
                );
            }
            Task::Knock(from, ring) => self.answer_knock(at, from, ring),
            Task::Mapped(ring) if process.ring.as_ref().is_some_and(|it| it.0 == ring.0) => {}
            Task::Mapped(ring) => {
                let event = self.enter_ring(at, ring);
                self.handle(at, event);
            }
            Task::Bell => {
                process.is_rung = false;
                self.handle(at, EngineEvent::Rung);
                self.begin_poll(at);
            }
            Task::Drained => {
                process.is_draining = false;
                self.handle(at, EngineEvent::Drained);
                // The other nodes of the machine run first.
                self.process(at).paused_until = self.use_processor(at);
            }
            Task::Unblocked(id) => self.handle(at, EngineEvent::Unblocked(id)),
            Task::LookedUp(seed) => {
                let mut addresses = self.seed_addresses();
                if matches!(seed, Seed::Name(_, ANY_PORT)) {
                    addresses.iter_mut().for_each(|address| address.set_port(ANY_PORT));
                }
                let seeds = addresses.into_iter().map(Seed::Address).collect();
                self.handle(at, EngineEvent::LookedUp(seed, Found { seeds, ..Found::default() }));
            }
        }
        self.perform_actions(at);
    }

    /// Charges one event to the processor of a node's machine. Returns when that is free again.
    fn use_processor(&mut self, at: usize) -> Duration {
        let machine = &mut self.network.machines[self.nodes[at].machine];
        machine.busy_until = machine.busy_until.max(self.now) + machine.event_time;
        machine.busy_until
    }

    fn store(&mut self, at: usize, job: &Job, wall: Duration) -> Stored {
        let host = self.process(at).host.clone();
        let node = &mut self.nodes[at];
        let stored = match job {
            Job::Append => storage::append(&host),
            Job::Sync { copies, addresses } => {
                if node.disk.is_some() {
                    node.former.clone_from(addresses);
                }
                storage::sync(&host, node.disk.is_some(), *copies, wall)
            }
        };
        stored.expect("an open host")
    }

    fn seed_addresses(&self) -> Vec<SocketAddr> {
        let address = |machine: usize, port| (self.network.machines[machine].ip, port).into();
        if let Some(records) = &self.network.records {
            return records.iter().map(|machine| address(*machine, FIRST_PORT)).collect();
        }
        let seeds = self.nodes.iter().take(SEEDS);
        seeds.filter_map(|seed| Some(address(seed.machine, seed.port?))).collect()
    }

    fn receive(&mut self, socket: Socket) {
        let Some((segment, at, id)) = self.deliver(socket) else { return };
        self.begin_poll(at);
        match (segment, id) {
            (Segment::Open(ends), _) => {
                let id = self.process(at).engine.new_id();
                self.process(at).sockets.insert(id, Some((socket.0, 1)));
                self.connections.entry(socket.0).and_modify(|sides| sides[1].id = Some(id));
                self.handle(at, EngineEvent::Accepted(id, ends));
            }
            (Segment::Data(bytes), Some(id)) => self.handle(at, EngineEvent::Received(id, &bytes)),
            (Segment::Close, Some(id)) => self.handle(at, EngineEvent::Closed(id)),
            (_, None) => {}
        }
        self.perform_actions(at);
    }

    /// A driver that wakes up first looks at the ring.
    fn begin_poll(&mut self, at: usize) {
        if !std::mem::replace(&mut self.process(at).is_draining, true) {
            self.call(at, |engine, now| engine.handle(EngineEvent::Rung, now))
                .expect("an open host");
            self.schedule_task(POLL, at, Task::Drained);
        }
    }

    pub(super) fn handle(&mut self, at: usize, event: EngineEvent<'_>) {
        self.use_processor(at);
        self.call(at, |engine, now| engine.handle(event, now)).expect("an open host");
    }

    /// Calls the engine, which must never wait for the disk.
    fn call<R>(&mut self, at: usize, work: impl FnOnce(&mut Engine, Now) -> R) -> R {
        let now = Now { uptime: self.now - self.process(at).started_at, wall: self.wall_clock(at) };
        let process = self.process(at);
        let calls = |process: &Process| process.disks.iter().map(FakeDisk::calls).sum::<u64>();
        let before = calls(process);
        let result = work(&mut process.engine, now);
        assert_eq!(calls(process), before, "the engine uses the disk");
        result
    }

    /// Passes the program's requests to the engine.
    pub(super) fn wake(&mut self, at: usize) {
        self.begin_poll(at);
        self.handle(at, EngineEvent::Woken);
        for request in self.process(at).mailbox.take_requests() {
            self.handle(at, EngineEvent::Requested(request));
        }
        self.perform_actions(at);
    }

    /// Performs the engine's actions, wakes it after local writes, and schedules its next deadline.
    pub(super) fn perform_actions(&mut self, at: usize) {
        loop {
            while let Some(action) = self.call(at, Engine::next_action).expect("an open host") {
                self.perform(at, action);
                if self.nodes[at].process.is_none() {
                    return;
                }
            }
            let process = self.process(at);
            let counts = process.host.lock().read(|it| (it.change_count(), it.written_count()));
            let (changes, writes) = counts.expect("an open host");
            let is_awaited = process.engine.awaited_write().is_some_and(|known| known != writes);
            if std::mem::replace(&mut process.changes, changes) != changes
                && self.record.is_following
            {
                self.read_changes(at);
            }
            if !is_awaited {
                break;
            }
            self.handle(at, EngineEvent::Woken);
        }
        self.ring_bells(at);
        self.check_wait(at);
        let earliest = self.now + Duration::from_micros(1);
        let process = self.process(at);
        process.mailbox.set_stats(process.engine.stats());
        let next = (process.started_at + process.engine.next_at()).max(earliest);
        if next < process.wakes_at {
            process.wakes_at = next;
            self.schedule_task(next - self.now, at, Task::Wake);
        }
    }

    fn perform(&mut self, at: usize, action: Action) {
        match action {
            Action::Send(id, bytes) => {
                let bytes = if self.network.drops_pushes { without_pushes(&bytes) } else { bytes };
                let Some(&Some(socket)) = self.process(at).sockets.get(&id) else { return };
                self.observe(at, socket, &bytes);
                if self.send_bytes(socket, &bytes) {
                    self.handle(at, EngineEvent::Blocked(id));
                }
            }
            Action::Ring(step) => {
                if let Some(event) = self.take_ring_step(at, step) {
                    self.handle(at, event);
                }
            }
            Action::Connect(id, address) => {
                self.process(at).sockets.insert(id, None);
                self.connect(at, id, address);
            }
            Action::Close(id) => {
                if let Some(Some(socket)) = self.process(at).sockets.remove(&id) {
                    self.close(socket);
                }
            }
            Action::Verify(ip) => {
                if self.network.local_ip(self.nodes[at].machine, ip) != ip {
                    self.handle(at, EngineEvent::AddressGone(ip));
                }
            }
            Action::Borrow(ports) => {
                let siblings = &self.nodes[self.on_machine(self.nodes[at].machine)];
                let is_free = |port: &u16| !siblings.iter().any(|it| it.listens_on(*port));
                if let Some(port) = ports.into_iter().find(is_free) {
                    self.process(at).borrowed_port = Some(port);
                    self.handle(at, EngineEvent::Borrowed(port));
                }
            }
            Action::GiveBack => self.process(at).borrowed_port = None,
            Action::Store(job) => {
                self.schedule_task(self.nodes[at].disk_time, at, Task::Store(job))
            }
            Action::Report(status, notes) => {
                let wall = self.wall_clock(at);
                let process = self.process(at);
                let status = status.map(|it| (*it, process.engine.stats()));
                process.mailbox.publish(status, notes, wall);
            }
            Action::Finish(ending) => {
                // A full disk fails here, as it does for the program.
                let _ = self.process(at).host.close();
                self.ring_bells(at);
                self.nodes[at].ending = Some((ending, self.now));
                self.exit(at);
            }
            Action::LookUp(seed) => {
                self.schedule_task(self.network.lookup_time, at, Task::LookedUp(seed));
            }
        }
    }

    /// Records the bytes that a node sends.
    fn observe(&mut self, at: usize, socket: Socket, bytes: &[u8]) {
        let mut hasher = DefaultHasher::new();
        (self.record.fingerprint, self.now, bytes.len(), bytes.last_chunk::<4>()).hash(&mut hasher);
        self.record.fingerprint = hasher.finish();
        if !self.record.is_following {
            return;
        }
        let Some(to) = self.receiver(socket) else { return };
        let parts = bytes.windows(MARKER.len() + 8).filter(|part| part[0] == MARKER[0]);
        for time in parts.filter_map(|part| part.strip_prefix(MARKER)) {
            self.record.copies += 1;
            *self.record.copies_between.entry((at, to)).or_default() += 1;
            *self.record.copies_of.entry((at, time.into())).or_default() += 1;
        }
    }

    /// Reads the new changes of a node, as its program would.
    pub(super) fn read_changes(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        let Some(process) = &mut node.process else { return };
        let page = process.host.changes(process.cursor.as_deref(), usize::MAX, Filter::default());
        let page = page.expect("an open host");
        if process.cursor.replace(page.cursor.clone()).is_none() {
            return;
        }
        for change in page.iter() {
            match change {
                Change::Fail(origin) => {
                    self.record.failed.insert(origin.participant.into());
                    self.record.accusations.push((self.now, at, origin.participant.into()));
                }
                Change::Set { origin, value, .. }
                    if origin.participant != node.id
                        && value.starts_with(MARKER)
                        && !self.record.ignored.contains(&at) =>
                {
                    let nanos = value.last_chunk().map_or(0, |nanos| u64::from_be_bytes(*nanos));
                    self.record.latencies.push(self.now - Duration::from_nanos(nanos));
                }
                _ => {}
            }
        }
    }
}

/// Returns the frames in `bytes`, with padding in place of what their pushes carry. One with a ping
/// or its answer stays, because a peer that never answers is rightly suspected.
fn without_pushes(mut bytes: &[u8]) -> Vec<u8> {
    const PADDING_TAG: u64 = 22;
    const PUSH_TAG: u64 = 26;
    const NOTICE_TAG: u64 = 40;
    const FLOW_TAG: u64 = 72;
    const PING_OR_ANSWER: u8 = 8 | 16;
    let mut kept = Vec::new();
    while let Some(last) = bytes.iter().position(|byte| *byte < 0x80) {
        let len = bytes[..=last].iter().rfold(0, |len, byte| len << 7 | usize::from(byte & 0x7f));
        let (prefix, rest) = bytes.split_at(last + 1);
        let (frame, rest) = rest.split_at(len);
        let is_plain =
            |(tag, body): &(u64, &[u8])| *tag == PUSH_TAG && body[0] & PING_OR_ANSWER == 0;
        let push = Message::decode(frame).ok().filter(|it| it.skipped.iter().any(is_plain));
        let emptied = push.and_then(|mut push| {
            push.delta = None;
            push.skipped.retain(|(tag, _)| [PUSH_TAG, NOTICE_TAG, FLOW_TAG].contains(tag));
            // The receiver acknowledges bytes, so the frame keeps its length.
            let freed = len - push.encode().len();
            (freed.saturating_sub(4)..freed).find_map(|padding| {
                let mut padded = push.clone();
                padded.skipped.insert(0, (PADDING_TAG, &frame[..padding]));
                Some(padded.encode()).filter(|bytes| bytes.len() == len)
            })
        });
        kept.extend_from_slice(prefix);
        kept.extend_from_slice(emptied.as_deref().unwrap_or(frame));
        bytes = rest;
    }
    kept
}
