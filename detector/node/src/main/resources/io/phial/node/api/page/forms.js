// The forms that add and change an expectation.
import { h } from "./dom.js";

const NOTES = [
  ["description", "Description", "Alerts repeat it", { maxlength: 200 }],
  ["runbook", "Runbook", "Alerts link to it", { type: "url" }],
];
const required = true;
const NOT_BLANK = { pattern: String.raw`.*\S.*`, title: "Spaces alone are not enough." };
/** A browser would read a name of dots as a step in the request's path. */
export const NAME = {
  required,
  maxlength: 128,
  pattern: String.raw`(?!\s*\.{0,2}\s*$).*`,
  title: "Spaces or dots alone are no name.",
};
const INTERVAL = /^[\d.]+[a-z][\da-z.]*$/;
const TRUTH = { pattern: "true|false", title: "Type true or false." };
const SECRET = { type: "password", autocomplete: "new-password" };

/** Each field is its parameter, its label, a hint and its attributes. `more` are folded away. */
export const FORMS = {
  probe: {
    noun: "probe",
    about: "Phial calls this address, and alerts you when four calls in a row fail, or many fail between good ones.",
    id: "shop/www",
    fields: [
      ["url", "Address", "Such as https://example.com/, or tcp://db:5432", { required, ...NOT_BLANK }],
      ["interval", "Call it every", "Such as 10s or 5m. 5s by default."],
      ["text", "Required text", "The answer must contain it", { maxlength: 128 }],
    ],
    more: [
      ["failures", "Failures in a row that make it dead", "4 by default", { type: "number", min: 1 }],
      ["status", "Required status", "Any 2xx by default"],
      ["user", "User and password", "As name:password. It is never shown again.", SECRET],
      ["header", "Secret header", "Such as X-Api-Key: 7f3a. If you fill in either, it replaces all secrets.", SECRET],
      ["timeout", "Timeout", "5s by default, or the time between calls if that is shorter"],
      ["warn-before", "Warn before the certificate expires", "14d by default, 0s for never"],
      ["proxy", "Use the nodes' proxy", "true or false", TRUTH],
    ],
  },
  job: {
    noun: "job",
    about: "The job reports each run to a secret URL. Phial alerts you when a run fails or is missing.",
    id: "jobs/backup",
    fields: [
      ["cron", "Schedule", "As in a crontab (0 3 * * *) or a timer (OnCalendar=daily), or an interval (6h)", { required, ...NOT_BLANK }],
      ["tz", "Time zone", "That of the machine that runs the job", { value: localZone() }],
    ],
    more: [
      ["grace", "Grace", "How late a run may be. By default half the time between runs, for a crontab at most 1h."],
      ["max-run", "Longest run time", "1h at most by default"],
      ["post-only", "Count only a POST", "With true, a chat's preview of the URL is no run", TRUTH],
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

/** What was chosen for an expectation. A job's interval or calendar shares the field of its crontab line. */
function valuesOf({ schedule, defaulted = [], probe, min, description, runbook }) {
  const calendar = schedule?.["on-calendar"];
  const cron = calendar ? `OnCalendar=${calendar}` : (schedule?.cron ?? schedule?.interval);
  const values = { ...schedule, ...probe, cron, min, description, runbook };
  for (const name of defaulted) delete values[name];
  return values;
}

/**
 * Returns what to send: for a new expectation the fields that are filled in, and otherwise those
 * that the user has changed. So a colleague's change of another field stays.
 */
export function changesOf(form, before) {
  const inputs = [...form.querySelectorAll("input")];
  const changed = inputs.filter(({ value, defaultValue }) => (before ? value !== defaultValue : value.trim()));
  // Spaces may be a part of a password.
  const entry = ({ name, value, type }) => [name, type === "password" ? value : value.trim()];
  const { id, user, header, ...options } = Object.fromEntries(changed.map(entry));
  if (INTERVAL.test(form.elements.cron?.value.trim() ?? "")) {
    if (options.cron) options.interval = options.cron;
    delete options.cron;
    delete options.tz;
  } else if (options.cron && !before?.schedule.tz) {
    // An interval has no zone, so the one that the form proposes is new as well.
    options.tz = form.elements.tz.value.trim();
  }
  if (options["post-only"] === "") options["post-only"] = "false";
  const secrets = [user && `user=${user}`, header].filter(Boolean).join("\n") || undefined;
  return { id, options, secrets };
}

/** The fields for a new expectation of a kind, or for one that exists. */
export function fieldsOf(kind, before, proposedId) {
  const { id, fields, more } = FORMS[kind];
  const values = before ? valuesOf(before) : {};
  const hints = {
    url: values.url?.includes("?") && "****** stands for the stored query. Leave it there to keep that query.",
  };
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
        // A browser cannot point at a wrong value that is folded away.
        oninvalid: ({ target }) => void target.closest("details")?.setAttribute("open", ""),
        ...attributes,
      }),
      h("small.muted", hints[name] || hint),
    );
  const name = { ...NAME, value: before?.id ?? proposedId, readonly: before && true };
  const hint = `Such as ${id}. Slashes form groups.`;
  // What was chosen earlier still applies after a change, so it must be in sight.
  const open = Boolean(values.secrets) || more.some(([option]) => values[option]) || null;
  return [
    field(["id", kind === "group" ? "Prefix" : "Name", hint, name]),
    ...[...fields, ...NOTES].map(field),
    more.length > 0 && h("details", { open }, h("summary", "More options"), h("div.stack", more.map(field))),
  ];
}
