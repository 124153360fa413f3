//! Replacements, reinstalls, restores and damaged majorities during the soak. No lease may be lost in
//! them, because a member that has it takes part in each.

use std::fs;

use anyhow::{Context, Result, ensure};
use tests::cluster::status;
use tests::load::AckTail;
use tests::wait;

use super::Soak;
use crate::fault::Fault;

impl Soak {
    /// Returns the arguments that name the backup and its password.
    fn backup_arguments(&self) -> [String; 3] {
        let path = |name| self.stage.cluster.folder().join(name).display().to_string();
        [path("backup"), "--password-file".to_owned(), path("password")]
    }

    pub(super) fn back_up(&mut self) -> Result<()> {
        let [file, flag, password] = self.backup_arguments();
        fs::write(&password, "of the soak\n")?;
        if fs::exists(&file)? {
            fs::remove_file(&file)?;
        }
        let server = self.server();
        server.succeed(&["cluster", "backup", &file, &flag, &password])?;
        server.succeed(&["cluster", "restore", &file, &flag, &password, "--check"])?;
        self.has_backup = true;
        Ok(())
    }

    /// A server serves alone, dies, and is replaced while clients come. Then it rejoins.
    pub(super) fn replace(&mut self, beside: &str) -> Result<()> {
        let id = self.server().id;
        let (place, survivor) = (id as usize - 1, usize::from(id == 1));
        self.note(&format!("m{id} is replaced{beside}"));
        let hold = self.draw_hold();
        let (old_id, stage) = (self.stage.member_id(id).to_string(), &mut self.stage);
        Fault::Split.strike(&stage.lab, &mut stage.cluster, id)?;
        stage.isolated(id)?;
        wait::hold(hold);
        stage.cluster.members[place].kill()?;
        Fault::Split.heal(&stage.lab, &mut stage.cluster, id)?;
        let at = &stage.cluster.members[survivor];
        // It is refused while the last contact is fresh.
        wait::success(|| at.succeed(&["cluster", "replace", &old_id, "--yes"]).map(drop))?;
        stage.served(&AckTail::at_end(&stage.acks()), None)?;
        self.rejoin(place, survivor)?;
        self.resume(survivor)
    }

    /// A server loses its disk, and runs without a cluster for a while. Then it joins under a new id.
    pub(super) fn reinstall(&mut self, beside: &str) -> Result<()> {
        let id = self.server().id;
        let (place, survivor) = (id as usize - 1, usize::from(id == 1));
        self.note(&format!("m{id} is reinstalled{beside}"));
        let old_id = self.stage.member_id(id).to_string();
        self.stage.merged()?;
        self.stage.cluster.members[place].kill()?;
        self.wipe(place)?;
        self.stage.cluster.members[place].start()?;
        self.requestor.ask_now()?;
        self.stage.served(&AckTail::at_end(&self.stage.acks()), None)?;
        let members = &self.stage.cluster.members;
        let (member, at) = (&members[place], &members[survivor]);
        wait::success(|| at.succeed(&["cluster", "replace", &old_id, "--yes"]).map(drop))?;
        wait::success(|| {
            let output = member.join(at.addresses.peer, &at.succeed(&["cluster", "token"])?)?;
            ensure!(output.status.success(), "join: {}", String::from_utf8_lossy(&output.stderr));
            Ok(())
        })?;
        self.has_backup = false;
        self.stage.read_member_id(place)?;
        self.resume(survivor)
    }

    /// Deletes the data of a stopped member, and gives it an id that the cluster never had.
    fn wipe(&mut self, place: usize) -> Result<()> {
        self.use_newest_release(place);
        let (member, id) = (&self.stage.cluster.members[place], self.stage.unused_member_id());
        fs::remove_dir_all(member.data_dir())?;
        member.configure("")?;
        let (config, old) = (member.config_path(), format!("\nid = {}\n", member.id));
        let text = fs::read_to_string(&config)?.replace(&old, &format!("\nid = {id}\n"));
        Ok(fs::write(&config, text)?)
    }

    /// Recovers the whole cluster. The clients must rest, and the members must be level.
    pub(super) fn recover(&mut self) -> Result<()> {
        match self.random.below(2) {
            0 if self.stage.shape.outvotes_one() => self.damage_majority(),
            _ => self.restore(),
        }
    }

    fn damage_majority(&mut self) -> Result<()> {
        let intact = self.random.below(3);
        self.note(&format!("the logs of all but m{} are damaged", intact + 1));
        let members = &mut self.stage.cluster.members;
        for (place, member) in members.iter_mut().enumerate() {
            member.kill()?;
            if place != intact {
                fs::remove_file(member.data_dir().join("log/CURRENT"))?;
            }
        }
        members.iter_mut().try_for_each(|member| member.start())?;
        self.stage.cluster.wait_ready()?;
        self.stage.cluster.wait_level()?;
        self.resume(0)
    }

    /// All members die, and one server loses its disk and restores the newest backup. The others
    /// start later, and hand over the leases that the backup lacks.
    fn restore(&mut self) -> Result<()> {
        if !self.has_backup {
            self.back_up()?;
        }
        // The restored server must not deny this lease, which the backup lacks.
        self.requestor.add_subscriber(&self.stage)?;
        let restored = self.server().id as usize - 1;
        self.note(&format!("m{} restores the backup", restored + 1));
        self.stage.cluster.members.iter_mut().try_for_each(|member| member.kill())?;
        self.has_lost_data = true;
        self.wipe(restored)?;
        let backup = self.backup_arguments();
        let member = &mut self.stage.cluster.members[restored];
        let config = member.config_path().display().to_string();
        let mut words = vec!["cluster", "restore", "--config", &config, "--resume", "--yes"];
        words.extend(backup.iter().map(String::as_str));
        member.succeed(&words)?;
        Fault::note_synced(member)?;
        member.start()?;
        self.stage.read_member_id(restored)?;
        self.stage.cluster.apply(&self.network.text())?;
        self.requestor.ask_now()?;
        let others = (0..self.releases.len()).filter(|place| *place != restored);
        others.into_iter().try_for_each(|place| self.rejoin(place, restored))
    }

    /// A cluster without its oldest member raises its version, so that one must come back upgraded.
    fn use_newest_release(&mut self, place: usize) {
        self.set_release(place, self.releases.iter().copied().max().unwrap_or(super::VERSION));
    }

    /// Starts a member that was replaced, and lets it rejoin under a new id.
    fn rejoin(&mut self, place: usize, through: usize) -> Result<()> {
        self.use_newest_release(place);
        // Members that have rejoined refuse the notice of a backup from before.
        self.has_backup = false;
        self.stage.cluster.members[place].start()?;
        let members = &self.stage.cluster.members;
        let (member, server) = (&members[place], &members[through]);
        wait::until("the notice of the replacement", wait::TIMEOUT, || {
            (status(member).ok()?["reason"] == "replaced").then_some(())
        })?;
        let token = server.succeed(&["cluster", "token"])?;
        let rejoin = ["cluster", "rejoin", "--peer", &server.addresses.peer.to_string()];
        let output = member.command_with_input(&rejoin, &token)?;
        ensure!(output.status.success(), "rejoin: {}", String::from_utf8_lossy(&output.stderr));
        let former = format!("former-member-{}", self.stage.member_id(member.id));
        fs::remove_dir_all(member.data_dir().join(&former)).context(former)?;
        self.stage.read_member_id(place)
    }

    /// Ends the waits, which would last longer than the soak. No promise is unknown by now.
    fn resume(&mut self, place: usize) -> Result<()> {
        self.has_lost_data = true;
        let server = &self.stage.cluster.members[place];
        wait::success(|| server.succeed(&["cluster", "resume", "--yes"]).map(drop))
    }
}
