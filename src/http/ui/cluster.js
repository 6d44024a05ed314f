// The cluster: members, leader, health, the flags of the legacy API, transfer and drain.

import { get, prepare } from "./api.js";
import { clusterMap } from "./cluster-map.js";
import { ask } from "./dialog.js";
import { badge, button, card, h, heading, patch, stats, table } from "./dom.js";
import { downloadLink } from "./download.js";
import { millis, number, signed, time } from "./format.js";
import { poll } from "./live.js";
import { can, sees } from "./token.js";

const POLL_MS = 250;
/** After this time without a reply, the states of the members are shown as unknown. */
const TIMEOUT_MS = 3000;
/** The cluster reports a member as down only after its failure window, by default 1.5 s. */
const SILENT_MS = 500;
const EVENTS_MAX = 4;
const TONES = {
  Leader: "lead",
  Follower: "good",
  Learner: "good",
  Drained: "warn",
  Silent: "warn",
  "No leader": "warn",
  Down: "bad",
  Unknown: "plain",
};
const DISK_TONES = { ok: "good", low: "warn", full: "bad" };

function stateOf(member, cluster, flags) {
  if (!flags) return "Unknown";
  if (!member.up) return "Down";
  if (member.last_heard_ms > SILENT_MS) return "Silent";
  if (member.name === cluster.leader) return "Leader";
  if (!cluster.leader) return "No leader";
  if (member.drained) return "Drained";
  return member.kind === "voter" ? "Follower" : "Learner";
}

function membersOf(cluster, flags) {
  return cluster.members.map((member) => {
    const health = cluster.health?.find(({ id }) => id === member.id);
    const state = stateOf({ ...member, ...health }, cluster, flags);
    return { ...member, ...health, state, tone: TONES[state], isLeader: state === "Leader" };
  });
}

const ACTIONS = [
  {
    action: "transfer",
    label: "Make leader",
    fits: (m) => m.state === "Follower",
    hint: "Writes wait during the leadership transfer.",
    done: (name) => `Leadership was transferred to ${name}.`,
  },
  {
    action: "drain",
    label: "Drain",
    fits: (m) => m.drained === false,
    hint: "Leadership and requests move to other members. It still votes.",
    done: (name) => `${name} is drained.`,
  },
  {
    action: "resume",
    label: "Resume",
    fits: (m) => m.drained,
    hint: "It gets requests again.",
    done: (name) => `${name} is resumed.`,
  },
];

function actions(member) {
  const { name } = member;
  const offered = ACTIONS.filter(({ fits }) => can("admin") && fits(member));
  const buttons = offered.map(({ action, label, hint, done }) => {
    const request = () => prepare("POST", "/v1/cluster/members", { action, member: name });
    const open = () => ask({ action: label, subject: name, hint, request, done: () => done(name) });
    return button(label, open, { about: name });
  });
  return buttons.length > 0 && h("div.row.end", buttons);
}

const ifKnown = (value, format) => (value === null || value === undefined ? null : format(value));

const COLUMNS = [
  ["Member", (m) => [h("strong", m.name), h("p.muted", m.api)]],
  ["State", (m) => badge(m.state, m.tone)],
  ["Version", (m) => m.version],
  ["Log index", (m) => ifKnown(m.applied_index, number), "right"],
  ["Lag", (m) => ifKnown(m.lag, number), "right"],
  ["Round trip", (m) => ifKnown(m.round_trip_us, (us) => millis(us / 1000)), "right"],
  ["Clock offset", (m) => ifKnown(m.clock_offset_ms, (ms) => `${signed(ms)} ms`), "right"],
  ["Disk", (m) => m.disk && badge(m.disk, DISK_TONES[m.disk])],
  ["Actions", actions, "actions"],
];

function render(cluster, members, flags, events) {
  const warnings = [
    ...(cluster.warnings ?? []),
    cluster.maintenance && "Maintenance is on: writes are refused.",
  ];
  const up = members.filter((member) => member.up).length;
  const backupAge = Math.min(...members.map((member) => member.backup_age_s ?? Infinity));
  const flagMap = Object.entries(flags ?? {}).map(([name, flag]) => `"${name}": ${flag}`);
  const event = (entry) =>
    h("li", { key: entry.key }, h("span.muted", time(entry.at)), " ", entry.text);
  return [
    warnings.filter(Boolean).map((warning) => h("p.note.warn", warning)),
    stats({
      Leader: flags ? (cluster.leader ?? "None") : "Unknown",
      Term: number(cluster.term),
      "Members up": flags ? `${up} of ${members.length}` : "Unknown",
      "Feature level": cluster.level,
      "Newest backup": backupAge < Infinity && `${number(Math.round(backupAge / 60))} min ago`,
    }),
    h(
      "div.columns",
      card("Replication", clusterMap(members)),
      h(
        "div.stack",
        sees.metrics() &&
          card("Flags of /heartbeat/", h("code", flags ? `{${flagMap.join(", ")}}` : "Unknown")),
        card("Seen by this page", h("ol.timeline", { "aria-live": "polite" }, events.map(event))),
      ),
    ),
    card("Members", table("Members", members, COLUMNS)),
  ];
}

export function page({ signal }) {
  const view = h("div.stack");
  const states = new Map();
  const roundTrips = new Map();
  let events = [];
  let cluster;

  /** Without `flags`, the store did not reply. */
  function show(flags) {
    const members = membersOf(cluster, flags);
    for (const member of members) {
      // A facade asks any member, and none measures a round trip to itself.
      if (member.disk) member.round_trip_us ??= roundTrips.get(member.id);
      roundTrips.set(member.id, member.round_trip_us);
      const state = member.isLeader ? `leader in term ${cluster.term}` : member.state.toLowerCase();
      if (states.get(member.id) === state) continue;
      states.set(member.id, state);
      const event = {
        key: (events[0]?.key ?? 0) + 1,
        at: Date.now(),
        text: `${member.name}: ${state}`,
      };
      events = [event, ...events].slice(0, EVENTS_MAX);
    }
    patch(view, render(cluster, members, flags, events));
  }

  poll(signal, POLL_MS, async (signal) => {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    let flags;
    try {
      [cluster, flags] = await Promise.all([
        get("/v1/cluster", {}, limited),
        sees.metrics() ? get("/heartbeat/", {}, limited) : {},
      ]);
    } finally {
      if (cluster && !signal.aborted) show(flags);
    }
  });
  const backup = sees.backups() && downloadLink("Download a backup", "/v1/backup");
  return [heading("Cluster", "The members of the Raft group, live.", backup), view];
}
