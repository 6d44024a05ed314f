//! `[cluster]`: the cluster that a node belongs to, and its members.

use std::{collections::BTreeMap, path::Path, time::Duration};

use pygmy_raft::{
    member::{Member, Role},
    node::Settings,
};

use super::{
    Secret,
    document::{Value, read_text},
    reader::{Reader, Setting},
};
use crate::secret::SECRET_BYTES_MIN;

/// Maximum number of members at bootstrap. Nine voters tolerate four failures; more only make
/// writes slower.
pub const MEMBERS_MAX: usize = 9;

/// `[cluster]` of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterSection {
    /// The cluster's name. Members accept connections only from members of the same cluster.
    pub name: String,
    /// Shared secret with which members authenticate each other.
    pub secret: Secret,
    /// Further secrets that are accepted and never sent, while the secret is rotated.
    pub accepted_secrets: Vec<Secret>,
    /// The leader reports a member as down after this time without a reply.
    pub failure_window_ms: u64,
    /// The leader raises the cluster's feature level after every member has supported the higher
    /// one for this time.
    pub raise_level_after_minutes: u64,
    /// Join an existing cluster as a new member that replaces the one with this node's name.
    pub join: bool,
    /// Stay a learner after the join.
    pub learner: bool,
    /// The members at bootstrap, sorted by id; later only their addresses are used.
    pub members: Vec<MemberConfig>,
}

/// An entry of `[[cluster.members]]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberConfig {
    /// The member's name.
    pub name: String,
    /// Its Raft node id, at least 1.
    pub id: u64,
    /// Address of its REST interface, `host:port`.
    pub api: String,
    /// Address of its peer listener, `host:port`.
    pub peer: String,
    /// The kinds of requests that the facade sends to it; at least one.
    pub roles: Vec<Role>,
}

impl ClusterSection {
    pub(super) fn read(
        mut reader: Reader<'_>,
        own: &Setting<String>,
        heartbeat: &Setting<u64>,
    ) -> Self {
        let default = Settings::default();
        let name = reader.name("name", None).value;
        let secret = read_secret(&mut reader);
        let accepted_secrets = read_accepted_secrets(&mut reader);
        let window = reader.millis("failure_window_ms", default.failure_window, 1..=600_000);
        if window.value <= 2 * heartbeat.value {
            let what = format!(
                "{} must be more than twice raft.heartbeat_ms ({}), or healthy members count as \
                 down",
                window.value, heartbeat.value
            );
            reader.refuse(window.blame(heartbeat), "failure_window_ms", what);
        }
        let raise = default.raise_level_after.as_secs() / 60;
        let raise = reader.number("raise_level_after_minutes", raise, 0..=525_600);
        let join = reader.switch("join", default.join).value;
        let learner = reader.switch("learner", default.learner).value;
        let problems_before = reader.problem_count();
        let rows = reader.tables("members", MemberRow::read);
        // An array that could not be read was already refused.
        if !rows.value.is_empty() || reader.problem_count() == problems_before {
            check_members(&mut reader, &rows, own);
        }
        reader.finish();
        let mut members: Vec<_> = rows.value.into_iter().map(MemberRow::into_config).collect();
        members.sort_by_key(|member| member.id);
        Self {
            name,
            secret,
            accepted_secrets,
            failure_window_ms: window.value,
            raise_level_after_minutes: raise.value,
            join,
            learner,
            members,
        }
    }

    /// Sets what this section configures.
    pub(super) fn apply(&self, settings: &mut Settings) {
        settings.bootstrap = self.members.iter().map(|row| (row.id, row.into())).collect();
        settings.join = self.join;
        settings.learner = self.learner;
        settings.cluster_name = self.name.clone();
        settings.secret = self.secret.expose().to_owned();
        settings.failure_window = Duration::from_millis(self.failure_window_ms);
        settings.raise_level_after =
            Duration::from_secs(self.raise_level_after_minutes.saturating_mul(60));
    }
}

impl From<&MemberConfig> for Member {
    fn from(row: &MemberConfig) -> Self {
        Self {
            name: row.name.clone(),
            api: row.api.clone(),
            peer: row.peer.clone(),
            roles: row.roles.iter().copied().collect(),
        }
    }
}

/// Reads the secret from `secret`, or from the file that `secret_file` names. The key of the higher
/// layer wins; one layer must not have both.
fn read_secret(reader: &mut Reader<'_>) -> Secret {
    let header = reader.header();
    let mut direct = reader.take("secret");
    let mut file = reader.take("secret_file");
    if let (Some(a), Some(b)) = (&direct, &file) {
        match a.origin.layer().cmp(&b.origin.layer()) {
            std::cmp::Ordering::Greater => file = None,
            std::cmp::Ordering::Less => direct = None,
            std::cmp::Ordering::Equal => {
                let origin = b.origin.clone();
                reader.refuse(
                    &origin,
                    "secret_file",
                    "is given together with cluster.secret; keep one of them",
                );
                file = None;
            }
        }
    }
    let Some(entry) = direct.or_else(|| file.clone()) else {
        reader.refuse(&header, "secret", "is missing; give cluster.secret or cluster.secret_file");
        return Secret::new("");
    };
    let key = if file.is_some() { "secret_file" } else { "secret" };
    let (Value::Text(mut text) | Value::Raw(mut text)) = entry.value else {
        reader.refuse(
            &entry.origin,
            key,
            format!("must be a string in quotes, not {}", entry.value.type_name()),
        );
        return Secret::new("");
    };
    if file.is_some() {
        match read_text(Path::new(&text)) {
            Ok(content) => text = content.trim_end_matches(['\r', '\n']).to_owned(),
            Err(problem) => {
                reader.refuse(&entry.origin, key, format!("{text:?} {problem}"));
                return Secret::new("");
            }
        }
    }
    if text.len() < SECRET_BYTES_MIN {
        let what = format!("has {} bytes; a secret needs at least {SECRET_BYTES_MIN}", text.len());
        reader.refuse(&entry.origin, key, what);
    }
    Secret::new(text)
}

/// Reads the file with one accepted secret on each line. It may be empty.
fn read_accepted_secrets(reader: &mut Reader<'_>) -> Vec<Secret> {
    let key = "accepted_secrets_file";
    let Some(file) = reader.file_if_given(key) else { return Vec::new() };
    let text = read_text(&file.value).unwrap_or_else(|problem| {
        reader.refuse(&file.origin, key, format!("{:?} {problem}", file.value));
        String::new()
    });
    for (number, bytes) in (1..).zip(text.lines().map(str::len)) {
        if (1..SECRET_BYTES_MIN).contains(&bytes) {
            let what = format!(
                "line {number} has {bytes} bytes; a secret needs at least {SECRET_BYTES_MIN}"
            );
            reader.refuse(&file.origin, key, what);
        }
    }
    text.lines().filter(|line| !line.is_empty()).map(Secret::new).collect()
}

/// An entry of `[[cluster.members]]` with the origins of its values, for checks across entries.
struct MemberRow {
    name: Setting<String>,
    id: Setting<u64>,
    api: Setting<String>,
    peer: Setting<String>,
    roles: Vec<Role>,
}

impl MemberRow {
    fn read(reader: &mut Reader<'_>) -> Self {
        Self {
            name: reader.name("name", None),
            id: reader.number_required("id", 1..=u64::from(u32::MAX)),
            api: reader.address("api"),
            peer: reader.address("peer"),
            roles: read_roles(reader),
        }
    }

    fn into_config(self) -> MemberConfig {
        MemberConfig {
            name: self.name.value,
            id: self.id.value,
            api: self.api.value,
            peer: self.peer.value,
            roles: self.roles,
        }
    }
}

fn read_roles(reader: &mut Reader<'_>) -> Vec<Role> {
    let problems_before = reader.problem_count();
    let texts = reader.texts("roles");
    if texts.value.is_empty() && reader.problem_count() == problems_before {
        let what = "must name at least one role: \"catalog\", \"order\" or both";
        reader.refuse(&texts.origin, "roles", what);
    }
    let mut roles = Vec::new();
    for text in &texts.value {
        match Role::parse(&text.value) {
            Some(role) if roles.contains(&role) => {
                reader.refuse(&text.origin, "roles", format!("{:?} is listed twice", text.value));
            }
            Some(role) => roles.push(role),
            None => {
                let what = format!(
                    "{:?} is not a role; the roles are \"catalog\" and \"order\"",
                    text.value
                );
                reader.refuse(&text.origin, "roles", what);
            }
        }
    }
    roles.sort_unstable();
    roles
}

/// Checks the members together: names, ids and addresses are unique, each role has a member, and
/// this node is one of them.
fn check_members(reader: &mut Reader<'_>, rows: &Setting<Vec<MemberRow>>, own: &Setting<String>) {
    let count = rows.value.len();
    if count == 0 || count > MEMBERS_MAX {
        let what = format!("must be 1 to {MEMBERS_MAX} members, not {count}");
        reader.refuse(&rows.origin, "members", what);
        return;
    }
    let mut names = BTreeMap::new();
    let mut ids = BTreeMap::new();
    let mut addresses = BTreeMap::new();
    for (place, row) in rows.value.iter().enumerate() {
        let key = |field: &str| format!("members[{place}].{field}");
        if !row.name.value.is_empty()
            && let Some(first) = names.insert(row.name.value.clone(), place)
        {
            let what = format!("{:?} is the name of cluster.members[{first}] too", row.name.value);
            reader.refuse(&row.name.origin, &key("name"), what);
        }
        if row.id.value != 0
            && let Some(first) = ids.insert(row.id.value, place)
        {
            let what = format!("{} is the id of cluster.members[{first}] too", row.id.value);
            reader.refuse(&row.id.origin, &key("id"), what);
        }
        for (field, address) in [("api", &row.api), ("peer", &row.peer)] {
            if address.value.is_empty() {
                continue;
            }
            if let Some(first) = addresses.insert(address.value.clone(), key(field)) {
                let what = format!("{:?} is cluster.{first} too", address.value);
                reader.refuse(&address.origin, &key(field), what);
            }
        }
    }
    if !own.value.is_empty() && !names.contains_key(&own.value) {
        let known: Vec<_> = names.keys().map(String::as_str).collect();
        reader.refuse_elsewhere(
            &own.origin,
            "node.name",
            format!("{:?} is not among the cluster.members ({})", own.value, known.join(", ")),
        );
    }
    for role in [Role::Catalog, Role::Order] {
        if !rows.value.iter().any(|row| row.roles.contains(&role)) {
            let what = format!(
                "no member has the role {:?}; give it to at least one of them",
                role.as_str()
            );
            reader.refuse(&rows.origin, "members", what);
        }
    }
}
