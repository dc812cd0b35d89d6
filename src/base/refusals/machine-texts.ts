/** The refusal texts of state-machine/ that are reworded or recognised. Never edit one: it is hashed into the log. */
import { defineTexts } from './define-texts.js'

/** Whole messages, and reasons that other messages embed as `{why}`. */
// prettier-ignore
export const machineText = /* @__PURE__ */ defineTexts({
  // Signers and their keys.
  wrongCluster: 'Signed for cluster {id}; this is {ourId}.',
  unknownKey: 'No person owns the key {id}.',
  keyOfOther: 'The key {id} does not belong to {person}.',
  keyRevoked: 'The key {id} of {person} is revoked.',
  wrongKeyUse: 'The key {id} is for {list}, not for {text}.',
  keyPending: 'The key {id} has not acknowledged the log yet.',
  keyAcknowledged: 'The key {id} is acknowledged already.',
  reportedAlready: 'The key {id} has reported on this revision already.',
  badSignature: 'The signature of {person} does not verify over these bytes.',
  typeNotForPeople: 'A message of type "{type}" is not taken from a person.',
  isAgent: '{person} is no human but of kind agent.',
  isService: '{person} is no human but of kind service.',
  sequenceTooLow: '{person} has used sequence number {last} on this change; {seq} is not above it.',
  seenUnknown: 'No checkpoint of size {size} is certified here; pin the genesis head.',
  messageExpired: 'The message is past its `notAfter`. Sign again.',

  // Stages, promotion, standing approvals and emergencies.
  noneSelected: 'This stage has reached no unit yet. Its units are selected when nothing else holds it.',
  selectionHeld: 'No units are selected while the rollout is held.',
  selectedAlready: 'These units are already selected.',
  awaitsReports: 'It waits for reports of units. {why}',
  tooFewTallies: '{have} of the {need} nodes needed have seen its units and watched signals stay healthy.',
  noRecordNeeded: 'No rule asks how these values have stood.',
  choicesUnchecked: 'This change is a standing approval. Check each of its choices, and say so in the result.',
  noUsesLeft: 'The standing approval {name} has no uses left today. It allows {most} in each day of UTC.',
  choiceReadersDiffer: 'One choice cannot have paths with different readers: {list}.',
  tooManyTemporary: '{person} has {most} temporary choices that have yet to end. Withdraw one first.',
  oneWayInEmergency: '{path} is one-way, so it cannot lapse with the rest of an emergency. Propose it in a change of its own.',
  sponsorOfOther: 'Only an AI agent has a sponsor. Name none, or yourself.',
  lapsedBeneath: 'An emergency has lapsed at {path}, which has its earlier value again. Roll this change back, and propose it again.',
  unitsUnhealthy: 'Its units there are unhealthy. Time counts again once they run it and stay healthy.',
  lacksHealthyTime: 'Only time with healthy units counts, and it has not had enough yet.',
  lacksTallies: 'A majority of the nodes has not signed that it has.',
  unitsWillNotRun: 'If the units there will not run it, withdraw this change, and propose a fix, or the same values without --then.',

  // Proposals.
  notInGroups: '{person} is in none of {list}.',
  tooManyRules: '{count} rules bind the change; at most {most} may. Split it.',
  tooFewApprovers: 'Nobody could approve this change to the end: {why}',
  notPromoted: '{path} takes only what has stood at {source} for {stood}. {why}',
  notStoodYet: 'It has not stood that long yet.',
  baseMoved: 'The base has moved: {list}.',
  assertMoved: 'An asserted path has moved: {list}.',
  wrongNextRevision: 'The change {id} is at revision {revision}; the next one is {next}.',
  kindChanged: 'The change is of kind {kind} and stays so.',
  openQuota: '{person} may have {most} open changes.',
  dailyQuota: '{person} may propose {most} times a day.',
  personOpenLimit: '{person} has {most} open changes.',
  clusterOpenLimit: 'The cluster has {most} open changes.',
  levelMustRise: 'The feature level only rises.',
  messageTooLarge: 'Body and detached parts have {bytes} bytes; at most {most} are taken.',
  wrongPartSize: 'The detached part {id} has not the signed size.',
  tooManyOneWayGlobs: 'The services would have {count} one-way globs; at most {most} are taken.',
  tooManySchemaGlobs: 'The schemas would have {count} globs; at most {most} are taken.',
  existingValueFails: 'A value that stands there would fail: {why}',

  // Decisions.
  wrongContent: 'The content digest is not that of the current revision.',
  laterDecision: '{person} has decided again since.',
  mayNotWithdraw: '{person} is neither author nor sponsor, nor a human whom the rules let propose there.',
  notManual: 'The change activates by itself, not by hand.',
  inState: 'The change {id} is {state}.',
  rulesChanged: 'The rules that bind the change have changed.',
  riskChanged: 'A risk report of tier {tier} has come: look at it, and approve again.',
  reportFromFuture: 'The report looked at entry {index}, which is to come.',

  // Obstacles and deadlines.
  riskTimeoutNotStarted: 'No risk report yet; its timeout starts at the next Tick.',
  riskPending: 'No risk report yet; after the timeout the top tier applies.',
  notScheduledYet: 'The schedule of the change has not come yet.',
  delayNotStarted: 'The change loosens rules; its delay starts at the next Tick.',
  delayed: 'The change loosens rules and waits for the delay.',
  windowsNeverMeet: 'The windows of the matching rules never meet.',
  outsideWindow: 'No window of the matching rules is open.',
  frozen: 'A freeze covers a path of the change.',
  dependencyNotActive: 'Not active yet: {ids}.',
  dependencyNotRolledOut: 'Not active for everybody yet: {ids}.',
  overlapsBake: 'An overlapping change is in its bake.',
  openExpired: 'The deadline `open` has passed.',
  useExpired: 'The deadline `use` has passed.',
  lifeExpired: 'The deadline `lifeMax` has passed.',

  // Rollbacks and emergency changes.
  noGrant: 'No way back was approved together with this change.',
  grantExpired: 'The time is over in which this change could be taken back by its own approvals.',
  writtenSince: 'Written since: {list}.',
  overwritten: 'Another value stands there now: {list}.',
  rolledBackAlready: 'The change {id} has been taken back already.',
  nothingToRollBack: 'The change {id} is {state}: there is nothing to take back.',
  unknownTarget: 'There is no change {change} to take back.',
  wrongTargetContent: 'The field `target` names another content of its change.',
  notRestored: 'A rollback restores what stood before its target: {path} does not get back what stood there before the target.',
  pathLeftOut: 'A rollback restores what stood before its target: {path}, which the target wrote, is left out.',
  previousNotRolledOut: 'What stood there before was going out in stages, and had not reached everybody: {list}. Propose the value that everybody shall have.',
  oneWay: 'What a service calls one-way does not go back: {list}.',
  wrongTrigger: 'The way back of this change is not fired by {signal}.',
  frozenAlready: 'Detectors have frozen what the change {id} touches already.',
  freezeReason: 'Detectors blame the change {id}, which cannot be taken back by itself.',
  notEmergency: 'The change {id} is no emergency.',
  notActiveToRatify: 'The change {id} is {state}: it is ratified once it is active.',
  ratifiedAlready: 'The change {id} has been ratified already.',
  unratified: 'Nobody ratified this emergency in time, so it was undone.',
  unratifiedAndBlocked: 'Nobody ratified this emergency in time, and it cannot be undone by itself. {why}',

  // Stages.
  cannotStage: 'A change goes out in stages only where all of it can be taken back: {why}.',
  stageRules: 'its rules let nobody take it back (`rollback`)',
  stageBake: 'its last stage has no time in which it could be taken back (`bake`)',
  stageAuthor: 'it wants no way back itself (`rollback`)',
  stageOneWay: 'what it writes never goes back, since a service calls it one-way',
  stageDelay: 'its own plan for the way back loosens rules',
  stagePathsStay: '{list} would not go back',
  pausedAlready: 'The change {id} is paused already.',
  notPaused: 'The change {id} is not paused.',
  noStageInState: 'The change {id} is {state}: no stage follows.',
  noStages: 'The change {id} went to everybody at once: no stage follows.',
  rolledOutAlready: 'The change {id} has reached everybody: no stage follows.',

  // Nodes and cluster settings.
  noAutopilot: 'No autopilot is set: nobody may act on sick nodes.',
  autopilotChanged: 'The autopilot in force was set by another change.',
  nothingToReview: 'Nothing was done about {node} that waits for a word on how it went.',
  unknownNode: '{node} is no node of this cluster.',
  isolatedByPeople: 'People have isolated {node}.',
  notReplaceable: '{node} is no voter that was isolated because it is silent.',
  notStandby: '{node} is no learner that stands by.',
  actionFailed: 'To {action} a node for {symptom} has failed since the autopilot was set.',
  actionUnproved: 'To {action} a node for {symptom} is not called safe, and has not proved itself here yet.',
  nodeNeeded: 'Without {node} no majority of the voters would be well.',
  reportStillCounts: '{person} has said so, and it still counts.',
  detectorWithoutVoter: '{person} runs beside no voter, so nobody can tell whose word it is.',
  clockNotAlone: 'A change that sets log time back does nothing else, and waits for nothing.',
  clockNotEarlier: 'Log time has not come so far yet. It is only ever set back; Ticks move it on.',
  retentionMustRise: 'The first leaf that is kept only rises.',
  retentionTooLate: 'Only leaves below the last certified one may go: {count} are certified.',

  // Federation.
  originInvalid: 'The other cluster does not prove it: {text}.',
  originRolledBack: 'The change has been taken back in the other cluster.',
  originNotRolledBack: 'The change has not been taken back in the other cluster.',
  originTakenAlready: '{path} has got what took effect in {cluster} at revision {taken}; this one is of {index}.',
})

/** The reasons that `machineText.originInvalid` embeds. */
// prettier-ignore
export const originText = /* @__PURE__ */ defineTexts({
  tooFewApprovers: 'people known here who approved it: {have}, needed: {need}',
  tooEarly: 'it has not stood there long enough',
  beforeFollowed: 'it took effect before it was followed',
  stateNotShown: 'it does not show where the change stands now',
  otherContent: 'it is of another content',
  otherChange: 'it is of another change',
  notConfig: 'it is of kind {kind}; only config is carried',
  otherLog: 'it is of the log {log}, not of {expected}',
})

/** Why a rollback or a stage cannot go ahead. These are shown as they are, but clients must tell them from others. */
// prettier-ignore
export const blockedText = /* @__PURE__ */ defineTexts({
  dependedOn: 'Change {dependent} is active and depends on this one. Roll that back first, or have the rollback approved: countersign rollback {change} --propose',
  tooManyDependents: 'More than {most} changes have depended on this one, so have the rollback approved: countersign rollback {change} --propose',
  restoresUnratified: 'That would bring back what the emergency {id} did to {path}, which nobody ratified. Propose it as an ordinary change.',
  noFurtherStage: 'No further stage begins. {why}',
})
