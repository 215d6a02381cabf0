// The forms that add and change an expectation.
import { h } from "./dom.js";

const NOTES = [
  ["description", "Description", "Alerts repeat it", { maxlength: 200 }],
  ["runbook", "Runbook", "Alerts link to it", { type: "url" }],
];
const required = true;
const SECRET = { type: "password", autocomplete: "new-password" };

/** Each field is its parameter, its label, a hint and its attributes. `more` are folded away. */
export const FORMS = {
  probe: {
    noun: "probe",
    about: "Phial calls this address, and alerts you when four calls in a row fail, or many fail between good ones.",
    id: "shop/www",
    fields: [
      ["url", "Address", "Such as https://example.com/, or tcp://db:5432", { required }],
      ["interval", "Call it every", "Such as 10s or 5m", { value: "10s" }],
      ["text", "Required text", "The answer must contain it", { maxlength: 128 }],
    ],
    more: [
      ["failures", "Failures in a row that make it dead", "4 by default", { type: "number", min: 1 }],
      ["status", "Required status", "Any 2xx by default"],
      ["user", "User and password", "As name:password. It is never shown again.", SECRET],
      ["header", "Secret header", "Such as X-Api-Key: 7f3a. If you fill in either, it replaces all secrets.", SECRET],
      ["timeout", "Timeout", "5s by default"],
      ["warn-before", "Warn before the certificate expires", "14d by default, 0s for never"],
      ["proxy", "Use the nodes' proxy", "true or false"],
    ],
  },
  job: {
    noun: "job",
    about: "The job reports each run to a secret URL. Phial alerts you when a run fails or is missing.",
    id: "jobs/backup",
    fields: [
      ["cron", "Schedule", "As in a crontab, such as 0 3 * * *, or an interval such as 6h", { required }],
      ["tz", "Time zone", "That of the machine that runs the job", { value: localZone() }],
    ],
    more: [
      ["grace", "Grace", "How late a run may be. By default half the time between runs, for a crontab at most 1h."],
      ["max-run", "Longest run time", "1h at most by default"],
      ["post-only", "Count only a POST", "With true, a chat's preview of the URL is no run"],
    ],
  },
  group: {
    noun: "minimum",
    about: "Phial alerts you when too few of the clients under this prefix are alive.",
    id: "shop/web",
    fields: [["min", "Minimum", "Of live clients", { required, type: "number", min: 1, value: 2 }]],
    more: [],
  },
  client: {
    noun: "expected client",
    about: "Phial alerts you if this client never sends a heartbeat, or stays away.",
    id: "billing",
    fields: [],
    more: [],
  },
};

function localZone() {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** The values of an expectation's form. A job's interval shares the field of its crontab line. */
function valuesOf({ schedule, probe, min, description, runbook }) {
  const cron = schedule?.cron ?? schedule?.interval;
  return { ...schedule, ...probe, cron, min, description, runbook };
}

/** Returns the query and the body that declare what a form holds. */
export function queryOf(form, before) {
  const entries = [...new FormData(form)].map(([name, value]) => [name, value.trim()]);
  const { id, description, runbook, user, header, ...options } = Object.fromEntries(entries);
  if (/^[\d.]+[a-z][\da-z.]*$/.test(options.cron ?? "")) {
    Object.assign(options, { interval: options.cron, cron: "", tz: "" });
  }
  // The node has masked the query of this URL, and keeps the whole one.
  if (options.url === before?.probe?.url) options.url = "";
  if (before?.probe) options.proxy ||= "false";
  if (before?.schedule) options["post-only"] ||= "false";
  const body = [user && `user=${user}`, header].filter(Boolean).join("\n") || undefined;
  if (body) options["with-secrets"] = "true";
  if ("url" in options) options["first-call"] = "true";
  const given = Object.entries(options).filter(([, value]) => value);
  return { id, body, query: new URLSearchParams([...given, ["description", description], ["runbook", runbook]]) };
}

/** The fields for a new expectation of a kind, or for one that exists. */
export function fieldsOf(kind, before, proposedId) {
  const { id, fields, more } = FORMS[kind];
  const values = before ? valuesOf(before) : {};
  const field = ([name, label, hint, { value, ...attributes } = {}]) =>
    h(
      "label",
      h("span", label, !attributes.required && h("span.muted", " (optional)")),
      h("input", {
        name,
        value: values[name] ?? value,
        autocapitalize: "off",
        autocomplete: "off",
        spellcheck: false,
        ...attributes,
      }),
      h("small.muted", hint),
    );
  const name = { required, value: before?.id ?? proposedId, readonly: before && true };
  const hint = `Such as ${id}. Slashes form groups.`;
  return [
    field(["id", kind === "group" ? "Prefix" : "Name", hint, name]),
    ...[...fields, ...NOTES].map(field),
    more.length > 0 && h("details", h("summary", "More options"), h("div.stack", more.map(field))),
  ];
}
