/**
 * The state machine writes its refusals into the audit log word for word, so their wording can never change.
 * People read them through this file.
 */
import { missingApprovals } from './approvals.js'

/**
 * A recorded message, and what people read instead. The first row that matches counts. A message that is plain as it
 * is has no row. In braces:
 *
 * - `id`, `ourId`, `ids`: hashes, shown with eight digits
 * - `list`, `at`, `text`: any text
 * - `why`: another recorded message, which is reworded too
 * - any other name: one word
 */
type Rewording = readonly [recorded: string, plain: string]

// prettier-ignore
const signers: readonly Rewording[] = [
  ['Signed for cluster {id}; this is {ourId}.', 'The message was signed for cluster {id}, but this is cluster {ourId}.'],
  ['No person owns the key {id}.', 'The key {id} is not registered in this cluster.'],
  ['nobody of this cluster owns the key', 'The key is not registered in this cluster.'],
  ['The key {id} does not belong to {person}.', 'The key {id} does not belong to {person}.'],
  ['The key {id} of {person} is revoked.', 'The key {id} of {person} is revoked.'],
  ['The key {id} is for {list}, not for {text}.', 'The key {id} is registered for {list}. This needs {text}.'],
  ['The key {id} has not acknowledged the log yet.', 'The key {id} has not acknowledged the log yet.'],
  ['The key {id} is acknowledged already.', 'The key {id} has already acknowledged the log.'],
  ['The key {id} has reported on this revision already.', 'The key {id} has already reported on this revision.'],
  ['The signature of {person} does not verify over these bytes.', 'The signature of {person} does not match the message.'],
  ['A message of type "{type}" is not taken from a person.', 'People cannot send messages of type "{type}".'],
  ['{person} is no human but of kind agent.', '{person} is an agent. Only humans can do this.'],
  ['{person} is no human but of kind service.', '{person} is a service. Only humans can do this.'],
  ['{person} is of kind {kind}; only humans approve', '{person} is not a human. Only humans can approve.'],
  ['{person} has used sequence number {last} on this change; {seq} is not above it.', '{person} has already used sequence number {last} on this change, so {seq} is too low.'],
  ['No checkpoint of size {size} is certified here; pin the genesis head.', 'The field `seen` must be the genesis head, not a checkpoint of size {size}.'],
  ['The message is past its `notAfter`. Sign again.', 'The message has expired (`notAfter`). Sign it again.'],
]

// prettier-ignore
const proposals: readonly Rewording[] = [
  ['no rule lets anybody propose on {path}', 'No policy covers {path}.'],
  ['rule {rule} does not admit {person} on {path}: {why}', '{person} may not propose changes to {path} (rule {rule}). {why}'],
  ['sponsor {person} is in none of {list}', 'The sponsor {person} is not in any of these groups: {list}.'],
  ['sponsor {person} is no active human', 'The sponsor {person} is not an active human.'],
  ['services do not propose', 'Services cannot propose changes.'],
  ['it admits no agents', 'The rule does not allow agents.'],
  ['the scope of {person} does not cover it', 'The path is outside the scope of {person}.'],
  ['an agent names its sponsor', 'An agent must name its sponsor.'],
  ['{person} is in none of {group}.', '{person} is not in the group {group}.'],
  ['{person} is in none of {group}', '{person} is not in the group {group}.'],
  ['{person} is in none of {list}.', '{person} is not in any of these groups: {list}.'],
  ['{person} is in none of {list}', '{person} is not in any of these groups: {list}.'],
  ['{count} rules bind the change; at most {most} may. Split it.', '{count} rules apply to the change, and the limit is {most}. Split the change.'],
  ['Nobody could approve this change to the end: {why}', 'Too few people can approve this change. {why}'],
  ['The base has moved: {list}.', 'Somebody changed {list} first.'],
  ['An asserted path has moved: {list}.', 'Somebody changed {list}, which this change relies on.'],
  ['The change {id} is at revision {revision}; the next one is {next}.', 'Change {id} is at revision {revision}. The next revision must be {next}.'],
  ['The change is of kind {kind} and stays so.', 'The change is of kind {kind}. A new revision cannot have another kind.'],
  ['{person} may have {most} open changes.', '{person} has reached the quota of open changes ({most}).'],
  ['{person} may propose {most} times a day.', '{person} has reached the quota of proposals per day ({most}).'],
  ['{person} has {most} open changes.', '{person} has reached the limit of open changes ({most}).'],
  ['The cluster has {most} open changes.', 'The cluster has reached its limit of open changes ({most}).'],
  ['{path} belongs to no kind, the change is of kind {kind}', 'No kind of change can write {path}.'],
  ['{path} belongs to kind {needed}, the change is of kind {kind}', '{path} needs a change of kind {needed}, but this one is of kind {kind}.'],
  ['{text}: needs feature level {needed}, committed is {level}', 'The cluster is at feature level {level}. Level {needed} is needed for {text}.'],
  ['The feature level only rises.', 'The new feature level must be higher than the current one.'],
  ['Body and detached parts have {bytes} bytes; at most {most} are taken.', 'The message has {bytes} bytes, and the limit is {most}.'],
  ['The detached part {id} has not the signed size.', 'The detached part {id} does not have the signed size.'],
  ['The services would have {count} one-way globs; at most {most} are taken.', 'The services would have {count} one-way globs, and the limit is {most}.'],
  ['The schemas would have {count} globs; at most {most} are taken.', 'The schemas would have {count} globs, and the limit is {most}.'],
  ['A value that stands there would fail: {why}', 'An existing value does not match the new schema: {why}'],
  ['Judging values by schemas takes more than {most} steps, at {path}.', 'The schema check exceeds its limit of {most} steps at {path}.'],
  ['The value for {path} is sealed for {service}, which has another recipient now.', 'The value for {path} is sealed for an old recipient of {service}.'],
  ['The sealed value for {path} does not fit: it is no file of age.', 'The sealed value for {path} is not in the age format.'],
  ['The sealed value for {path} does not fit: it was not sealed for this path.', 'The value for {path} was not sealed for this path.'],
  ['The sealed value for {path} does not fit: it is for others than its reference says.', 'The value for {path} is sealed for other recipients than its key reference lists.'],
]

// prettier-ignore
const decisions: readonly Rewording[] = [
  ['{person} is an author or sponsor of the change', '{person} cannot approve this: it is their own change, or their agent\'s.'],
  ['the key was not past its cool-off when the change was opened', 'The key is too new: its cool-off was not over when the change was proposed.'],
  ['the decision names content {id}, current is {ourId}', 'The content of the change is not what was signed.'],
  ['the decision names rules {id}, current is {ourId}', 'The rules for the change have changed since it was reviewed.'],
  ['the decision names risk {named}, current is {current}', 'The change has a new risk report since it was reviewed.'],
  ['The content digest is not that of the current revision.', 'The fingerprint does not match the current revision.'],
  ['{person} has decided again since.', '{person} has made a later decision.'],
  ['{person} is neither author nor sponsor, nor a human whom the rules let propose there.', '{person} cannot withdraw this change. Only its author, its sponsor, or a human who may propose changes to its paths can.'],
  ['The change activates by itself, not by hand.', 'This change is activated automatically.'],
  ['The change {id} is {state}.', 'Change {id} is {state}.'],
  ['The rules that bind the change have changed.', 'The rules for the change have changed.'],
  ['A risk report of tier {tier} has come: look at it, and approve again.', 'A new report rates the risk as {tier}. Review it and approve again.'],
  ['The report looked at entry {index}, which is to come.', 'The report is based on log index {index}, which does not exist yet.'],
]

// prettier-ignore
const waiting: readonly Rewording[] = [
  ['No risk report yet; its timeout starts at the next Tick.', 'Waiting for a risk report.'],
  ['No risk report yet; after the timeout the top tier applies.', 'Waiting for a risk report. If none arrives in time, the change counts as high risk.'],
  ['The schedule of the change has not come yet.', 'The change is scheduled for later.'],
  ['The change loosens rules; its delay starts at the next Tick.', 'The change weakens the rules, so it is delayed. The delay starts in a moment.'],
  ['The change loosens rules and waits for the delay.', 'The change weakens the rules, so it is delayed.'],
  ['The windows of the matching rules never meet.', 'The time windows of its rules never overlap.'],
  ['No window of the matching rules is open.', 'The change is outside the time window of its rules.'],
  ['A freeze covers a path of the change.', 'A path of the change is frozen.'],
  ['Not active yet: {ids}.', 'Waiting for these changes to be active: {ids}.'],
  ['Not active for everybody yet: {ids}.', 'Waiting for these changes to be fully rolled out: {ids}.'],
  ['An overlapping change is in its bake.', 'An earlier change to the same path is still in its bake time.'],
  ['The deadline `open` has passed.', 'It was not approved in time.'],
  ['The deadline `use` has passed.', 'It was approved, but not activated in time.'],
  ['The deadline `lifeMax` has passed.', 'It was open for longer than the cluster allows (`lifeMax`).'],
]

// prettier-ignore
const rollbacks: readonly Rewording[] = [
  ['No way back was approved together with this change.', 'This change has no pre-approved rollback.'],
  ['The time is over in which this change could be taken back by its own approvals.', 'The pre-approved rollback of this change has expired.'],
  ['Written since: {list}.', 'A later change has written {list}.'],
  ['Another value stands there now: {list}.', 'A later change has written {list}.'],
  ['The change {id} has been taken back already.', 'Change {id} was already rolled back.'],
  ['The change {id} is {state}: there is nothing to take back.', 'Change {id} is {state}, so there is nothing to roll back.'],
  ['There is no change {change} to take back.', 'There is no change {change} to roll back.'],
  ['The field `target` names another content of its change.', 'The fingerprint in `target` does not match that change.'],
  ['A rollback restores what stood before its target: {path} does not get back what stood there before the target.', 'A rollback must restore the previous values. This one does not for {path}.'],
  ['A rollback restores what stood before its target: {path}, which the target wrote, is left out.', 'A rollback must restore every path of the change. {path} is missing.'],
  ['What stood there before was going out in stages, and had not reached everybody: {list}. Propose the value that everybody shall have.', 'The previous value of {list} was not fully rolled out, so it cannot be restored. Propose the value that you want.'],
  ['What a service calls one-way does not go back: {list}.', 'A service marks these paths as one-way: {list}.'],
  ['The way back of this change is not fired by {signal}.', 'The signal {signal} does not trigger a rollback of this change.'],
  ['Detectors have frozen what the change {id} touches already.', 'Detectors have already frozen the paths of change {id}.'],
  ['Detectors blame the change {id}, which cannot be taken back by itself.', 'Detectors blame change {id}, which cannot be rolled back automatically.'],
  ['The change {id} is no emergency.', 'Change {id} is not an emergency change.'],
  ['The change {id} is {state}: it is ratified once it is active.', 'Change {id} is {state}. It can be ratified only once it is active.'],
  ['The change {id} has been ratified already.', 'Change {id} is already ratified.'],
  ['Nobody ratified this emergency in time, so it was undone.', 'This emergency change was not ratified in time, so it was rolled back.'],
  ['Nobody ratified this emergency in time, and it cannot be undone by itself. {why}', 'This emergency change was not ratified in time, and cannot be rolled back automatically. {why}'],
]

// prettier-ignore
const stages: readonly Rewording[] = [
  ['A change goes out in stages only where all of it can be taken back: {why}.', 'A change with stages needs a pre-approved rollback of all its paths. {why}'],
  ['its rules let nobody take it back (`rollback`)', 'Its rules do not allow one (`rollback`).'],
  ['its last stage has no time in which it could be taken back (`bake`)', 'Its last stage has no bake time (`bake`).'],
  ['it wants no way back itself (`rollback`)', 'The proposal turns the rollback off (`rollback`).'],
  ['what it writes never goes back, since a service calls it one-way', 'A service marks its paths as one-way.'],
  ['its own plan for the way back loosens rules', 'Its rollback plan weakens the rules.'],
  ['{list} would not go back', '{list} would not be rolled back.'],
  ['The change {id} is paused already.', 'Change {id} is already paused.'],
  ['The change {id} is not paused.', 'Change {id} is not paused.'],
  ['The change {id} is {state}: no stage follows.', 'Change {id} is {state}, so it has no next stage.'],
  ['The change {id} went to everybody at once: no stage follows.', 'Change {id} has no stages.'],
  ['The change {id} has reached everybody: no stage follows.', 'Change {id} is already fully rolled out.'],
]

// prettier-ignore
const policies: readonly Rewording[] = [
  ['genesis: {why}', 'genesis: {why}'],
  ['rule {rule} opens paths whose floor is {floor}, but has {count} seats', 'Rule {rule} requires too few approvals: {count}. The minimum for its paths is {floor}.'],
  ['rule {rule} asks for {count} in `ratify`; the floor of its paths is {floor}', 'Rule {rule} requires too few approvals in `ratify`: {count}. The minimum for its paths is {floor}.'],
  ['rule {rule} has {count} seats; a rule has at most {most}', 'Rule {rule} requires {count} approvals, and the limit is {most}.'],
  ['rule {rule} is judged together with {count} seats; the most is {most}', 'Rule {rule} and the rules that overlap it require {count} approvals, and the limit is {most}.'],
  ['rule {rule} has one seat of {group} in rollback.by; services count at least 2', 'Rule {rule} lets one service of {group} roll back alone. Its `count` in rollback.by must be at least 2.'],
  ['rule {rule} has no line of humans in rollback.by', 'Rule {rule} needs a group of humans in rollback.by.'],
  ['rule {rule} has no time: `{field}` must be longer on {path}', 'Rule {rule} leaves no time to change {path}. Its `{field}` must be longer than 0s.'],
  ['rule {rule}: nobody is left for a seat of {group} at tier low', 'Rule {rule} needs more approvers than the group {group} has.'],
  ['rule {rule}: nobody is left for a seat of {group} at tier {tier}, when {person} is the author or sponsor', 'Rule {rule} needs more approvers than the group {group} has when {person} is the author or sponsor (at {tier} risk).'],
  ['rule {rule}: nobody is left for a seat of {group} at tier {tier}', 'Rule {rule} needs more approvers than the group {group} has (at {tier} risk).'],
  ['rule {rule}: nobody is left for a seat of {group} to ratify', 'Rule {rule} needs more people to ratify than the group {group} has.'],
  ['rule {rule}: nobody is left for a seat of {group} to ratify, when {person} is the author or sponsor', 'Rule {rule} needs more people to ratify than the group {group} has when {person} is the author or sponsor.'],
  ['the windows of the rules for {path} never meet', 'The time windows of the rules for {path} never overlap.'],
  ['no rule would let anybody propose on {path}', 'No rule would cover {path}, so nobody could change it again.'],
  ['no active human could propose on {path} under all of its rules', 'No active human would be allowed to propose changes to {path}.'],
]

// prettier-ignore
const nodes: readonly Rewording[] = [
  ['After this change only {known} of {count} voters would be nodes of today, which is no majority; add the others as learners first.', 'After this change, only {known} of {count} voters would be existing nodes. They must be a majority. Add the new nodes as learners first.'],
  ['After this change {count} nodes would be voters; at most {most} may.', 'After this change there would be {count} voters, and the limit is {most}.'],
  ['The node id {node} was used before; ids are used once.', 'The node id {node} was used before and cannot be used again.'],
  ['No autopilot is set: nobody may act on sick nodes.', 'No autopilot is set, so nothing is done automatically about unhealthy nodes.'],
  ['The autopilot in force was set by another change.', 'The autopilot has changed since this report was made.'],
  ['Nothing was done about {node} that waits for a word on how it went.', 'No action on {node} is waiting for a review.'],
  ['{node} is no node of this cluster.', '{node} is not a node of this cluster.'],
  ['People have isolated {node}.', '{node} was isolated manually.'],
  ['{node} is no voter that was isolated because it is silent.', '{node} cannot be replaced automatically. It is not a voter that was isolated as silent.'],
  ['{node} is no learner that stands by.', '{node} is not an available standby learner.'],
  ['To {action} a node for {symptom} has failed since the autopilot was set.', 'The action "{action}" for the symptom "{symptom}" has failed since the autopilot was set.'],
  ['To {action} a node for {symptom} is not called safe, and has not proved itself here yet.', 'The action "{action}" for the symptom "{symptom}" is not listed in `safe`, and has not succeeded often enough here.'],
  ['Without {node} no majority of the voters would be well.', 'Without {node}, the healthy voters would not be a majority.'],
  ['{person} has said so, and it still counts.', '{person} has already reported this, and that report still counts.'],
  ['{person} runs beside no voter, so nobody can tell whose word it is.', 'The detector {person} is not assigned to a voter, so its report does not count.'],
  ['A change that sets log time back does nothing else, and waits for nothing.', 'A change that sets log time back cannot have other paths, a schedule or dependencies.'],
  ['Log time has not come so far yet. It is only ever set back; Ticks move it on.', 'The new time must be earlier than the current log time.'],
  ['The first leaf that is kept only rises.', 'The first leaf to keep must be later than the current one.'],
  ['Only leaves below the last certified one may go: {count} are certified.', 'Only leaves before the last certified one can be deleted. {count} are certified.'],
]

// prettier-ignore
const federation: readonly Rewording[] = [
  ['The other cluster does not prove it: people known here who approved it: {have}, needed: {need}.', 'Too few people known here approved the change in the other cluster: {have} of {need}.'],
  ['The other cluster does not prove it: it has not stood there long enough.', 'The change has not been active in the other cluster for long enough.'],
  ['The other cluster does not prove it: it took effect before it was followed.', 'The change was activated before this cluster began to follow the other one.'],
  ['The other cluster does not prove it: it does not show where the change stands now.', 'The proof from the other cluster does not show the current state of the change.'],
  ['The other cluster does not prove it: it is of another content.', 'The proof from the other cluster is for different content.'],
  ['The other cluster does not prove it: it is of another change.', 'The proof from the other cluster is for a different change.'],
  ['The other cluster does not prove it: it is of kind {kind}; only config is carried.', 'The change in the other cluster is of kind {kind}. Only config changes can be taken over.'],
  ['The other cluster does not prove it: it is of the log {log}, not of {expected}.', 'The proof is from the log {log}, not from {expected}.'],
  ['The other cluster does not prove it: {text}.', 'The proof from the other cluster is not accepted: {text}.'],
  ['The change has been taken back in the other cluster.', 'The change was rolled back in the other cluster.'],
  ['The change has not been taken back in the other cluster.', 'The change was not rolled back in the other cluster.'],
  ['{path} has got what took effect in {cluster} at revision {taken}; this one is of {index}.', '{path} already has the value from revision {taken} of {cluster}. This change is from revision {index}.'],
]

/** About one field of a message or of a document. `at` says which. */
// prettier-ignore
const fields: readonly Rewording[] = [
  ['{at} stands there exactly when {text}', '{at} is required when {text}, and not allowed otherwise'],
  ['{at} stands there exactly for {text}', '{at} is required for {text}, and not allowed otherwise'],
  ['{at} stands there with caughtUp exactly for replace', '{at} and caughtUp are required for replace, and not allowed otherwise'],
  ['{at} stands there twice{rest}', '{at} is a duplicate{rest}'],
  ['{at} cannot be "ops" for an emergency: it goes back to what stood before', '{at} cannot be "ops" for an emergency: its rollback always restores the previous values'],
  ['{at} must name {path}, by which the origin is judged', '{at} must include {path}, which is used to verify the origin'],
  ['{at} must be at least 1m: a restart is no death', '{at} must be at least 1m, so that a node is not replaced while it restarts'],
  ['{at} is no group of detectors', '{at} is not a group of detectors'],
  ['{at} is no node', '{at} is not a node'],
  ['{at} must have from before until', '{at} must start (from) before it ends (until)'],
  ['{at} must have from before to; write one that passes midnight as two', '{at} must start (from) before it ends (to). Split a window that passes midnight in two'],
  ['{at} stays as it was at registration', '{at} cannot change after registration'],
  ['{at} owns the key for ever', '{at} cannot change: a key keeps its owner'],
  ['{at} revoked is final', '{at} cannot change: the key is revoked'],
  ['{at} removed is final; an id is not used again', '{at} cannot change: the person is removed, and the id cannot be used again'],
  ['{at} is the key of a node; it can never speak for a person', '{at} is the key of a node, and cannot belong to a person'],
  ['{at} speaks for another person or key', '{at} was made for another person or key'],
  ['{at} has no place in an emergency rule', '{at} is not allowed in an emergency rule'],
  ['{at} holds no document of the system', '{at} is not a known path under /sys/'],
  ['{at} must carry its value: the system reads it', '{at} must have a plain value, not a detached or sealed one'],
  ['{at} is not judged: {text}', '{at} is not supported: {text}'],
  ['{at} lies below /sys/, where each document has a form of its own', '{at} is under /sys/, where schemas do not apply'],
  ['{at} are for changes of kind config: one of kind {kind} is for everybody', '{at} are only for changes of kind config, not {kind}'],
  ['{at} must reach more with each share than with the one before', '{at} must have increasing shares'],
]

export const rewordings: readonly Rewording[] = [
  ...[signers, proposals, decisions, waiting, rollbacks].flat(),
  ...[stages, policies, nodes, federation, fields].flat(),
]

/** Both bound the work that a message from a server can cause. */
const lengthMax = 16_384
const depthMax = 3

const hash = '[0-9a-f]{32,64}'

const patterns: Readonly<Record<string, string>> = {
  id: hash,
  ourId: hash,
  ids: `${hash}(?:, ${hash})*`,
  list: '.+',
  at: '.+',
  text: '.+',
  why: '.+',
  rest: '.*',
}

const placeholder = /\{(\w+)\}/g

/** A pattern is made for the first message that has the words of its row: all of them take a command 5 ms. */
const compiled = new Map<string, RegExp>()

/** A recorded message in plain words. Any other text comes back as it is. */
export function plainWords(message: string): string {
  return reworded(message, 0)
}

function reworded(message: string, depth: number): string {
  if (message.length > lengthMax || depth > depthMax) return message
  for (const [recorded, plain] of rewordings) {
    if (!recorded.split(/\{\w+\}/).every((words) => message.includes(words))) continue
    const pattern = compiled.get(recorded) ?? patternOf(recorded)
    compiled.set(recorded, pattern)
    const found = pattern.exec(message)
    if (found === null) continue
    return plain.replace(placeholder, (_, name: string) =>
      shown(name, found.groups?.[name] ?? '', depth),
    )
  }
  return missingApprovals(message)
}

function patternOf(recorded: string): RegExp {
  const source = recorded
    .replace(/[.*+?^$()|[\]\\]/g, '\\$&')
    .replace(placeholder, (_, name: string) => `(?<${name}>${patterns[name] ?? '\\S+'})`)
  return new RegExp(`^${source}$`)
}

function shown(name: string, text: string, depth: number): string {
  if (name === 'why') return reworded(text, depth + 1)
  const isHash = patterns[name]?.startsWith(hash) === true
  return isHash ? text.replace(/([0-9a-f]{8})[0-9a-f]+/g, '$1') : text
}
