// Draws the members on an ellipse, with a line from the leader to each other one.

import { h } from "./dom.js";

const NAME_LETTERS_MAX = 9;

/** A member has a `name`, a `state`, its `tone`, and `isLeader`. */
export function clusterMap(members) {
  const radius = members.length > 1 ? Math.max(100, members.length * 22) : 0;
  const placed = members.map((member, place) => {
    const angle = (2 * Math.PI * place) / members.length;
    return { ...member, x: 1.5 * radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const leader = placed.find((member) => member.isLeader);
  const edge = ({ x, y, tone }) => h(`line.${tone}`, { x1: leader.x, y1: leader.y, x2: x, y2: y });
  const short = (name) =>
    name.length > NAME_LETTERS_MAX ? `…${name.slice(1 - NAME_LETTERS_MAX)}` : name;
  const node = ({ x, y, name, state, tone }) =>
    h(
      `g.${tone}`,
      { transform: `translate(${x} ${y})` },
      h("circle.halo", { r: 51 }),
      h("circle", { r: 43 }),
      h("text.name", { y: -2 }, short(name)),
      h("text", { y: 16 }, state),
    );
  const [left, top] = [-1.5 * radius - 55, -radius - 55];
  const bottom = Math.max(0, ...placed.map(({ y }) => y)) + 55;
  const label = members.map(({ name, state }) => `${name}: ${state}`).join(", ");
  return h(
    "svg.map",
    { viewBox: `${left} ${top} ${-2 * left} ${bottom - top}`, role: "img", "aria-label": label },
    leader && placed.map(edge),
    placed.map(node),
  );
}
