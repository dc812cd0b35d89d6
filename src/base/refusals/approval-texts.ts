/** The refusal texts of approval/ that are reworded or recognised. Never edit one: it is hashed into the log. */
import { defineTexts } from './define-texts.js'

/** Whole messages, and reasons that other messages embed as `{why}`. */
// prettier-ignore
export const approvalText = /* @__PURE__ */ defineTexts({
  // Signers and their keys.
  unknownKey: 'nobody of this cluster owns the key',
  notHuman: '{person} is of kind {kind}; only humans approve',

  // Proposals.
  noRule: 'no rule lets anybody propose on {path}',
  authorNotAllowed: 'rule {rule} does not admit {person} on {path}: {why}',
  sponsorNotInGroups: 'sponsor {person} is in none of {list}',
  sponsorInactive: 'sponsor {person} is no active human',
  serviceProposes: 'services do not propose',
  noAgents: 'it admits no agents',
  outOfScope: 'the scope of {person} does not cover it',
  sponsorMissing: 'an agent names its sponsor',
  notInGroups: '{person} is in none of {list}',
  pathOfNoKind: '{path} belongs to no kind, the change is of kind {kind}',
  pathOfOtherKind: '{path} belongs to kind {needed}, the change is of kind {kind}',
  levelTooLow: '{text}: needs feature level {needed}, committed is {level}',
  tooMuchWork: 'Judging values by schemas takes more than {most} steps, at {path}.',
  recipientChanged: 'The value for {path} is sealed for {service}, which has another recipient now.',
  notAge: 'The sealed value for {path} does not fit: it is no file of age.',
  sealedForOtherPath: 'The sealed value for {path} does not fit: it was not sealed for this path.',
  sealedForOthers: 'The sealed value for {path} does not fit: it is for others than its reference says.',

  // Decisions.
  selfApproval: '{person} is an author or sponsor of the change',
  keyTooNew: 'the key was not past its cool-off when the change was opened',
  contentChanged: 'the decision names content {id}, current is {ourId}',
  rulesChanged: 'the decision names rules {id}, current is {ourId}',
  riskChanged: 'the decision names risk {named}, current is {current}',

  // Policies.
  inGenesis: 'genesis: {why}',
  tooFewAtTierWithout: 'rule {rule}: nobody is left for a seat of {group} at tier {tier}, when {person} is the author or sponsor',
  tooFewAtTier: 'rule {rule}: nobody is left for a seat of {group} at tier {tier}',
  tooFewToRatify: 'rule {rule}: nobody is left for a seat of {group} to ratify',
  tooFewToRatifyWithout: 'rule {rule}: nobody is left for a seat of {group} to ratify, when {person} is the author or sponsor',
  windowsNeverMeet: 'the windows of the rules for {path} never meet',
  pathLockedOut: 'no rule would let anybody propose on {path}',
  noProposer: 'no active human could propose on {path} under all of its rules',

  // Nodes and cluster settings.
  tooFewKnownVoters: 'After this change only {known} of {count} voters would be nodes of today, which is no majority; add the others as learners first.',
  tooManyVoters: 'After this change {count} nodes would be voters; at most {most} may.',
  nodeIdUsed: 'The node id {node} was used before; ids are used once.',
})

/** Faults of a rule. In a message, each follows the name of the rule. */
// prettier-ignore
export const ruleText = /* @__PURE__ */ defineTexts({
  belowMinimum: 'opens paths whose floor is {floor}, but has {count} seats',
  ratifyBelowMinimum: 'asks for {count} in `ratify`; the floor of its paths is {floor}',
  tooManyApprovals: 'has {count} seats; a rule has at most {most}',
  tooManyTogether: 'is judged together with {count} seats; the most is {most}',
  oneServiceRollsBack: 'has one seat of {group} in rollback.by; services count at least 2',
  noHumansRollBack: 'has no line of humans in rollback.by',
  noTime: 'has no time: `{field}` must be longer on {path}',
})

/** Faults of one field of a message or document. In a message, each follows the name of the field. */
// prettier-ignore
export const fieldText = /* @__PURE__ */ defineTexts({
  requiredWhen: 'stands there exactly when {text}',
  requiredFor: 'stands there exactly for {text}',
  requiredForReplace: 'stands there with caughtUp exactly for replace',
  duplicate: 'stands there twice',
  emergencyPlan: 'cannot be "ops" for an emergency: it goes back to what stood before',
  mustNameOrigin: 'must name {path}, by which the origin is judged',
  afterTooShort: 'must be at least 1m: a restart is no death',
  notDetectorGroup: 'is no group of detectors',
  notNode: 'is no node',
  freezeOrder: 'must have from before until',
  windowOrder: 'must have from before to; write one that passes midnight as two',
  proofFixed: 'stays as it was at registration',
  ownerFixed: 'owns the key for ever',
  revokedIsFinal: 'revoked is final',
  removedIsFinal: 'removed is final; an id is not used again',
  nodeKey: 'is the key of a node; it can never speak for a person',
  proofOfOther: 'speaks for another person or key',
  notInEmergencyRule: 'has no place in an emergency rule',
  unknownDocument: 'holds no document of the system',
  valueNotInline: 'must carry its value: the system reads it',
  unsupported: 'is not judged: {text}',
  schemaUnderSys: 'lies below /sys/, where each document has a form of its own',
  stagesOnlyForConfig: 'are for changes of kind config: one of kind {kind} is for everybody',
  sharesMustRise: 'must reach more with each share than with the one before',
})

/** Faults that follow the name of a field or rule. These are shown as they are, but get advice of their own. */
export const formText = /* @__PURE__ */ defineTexts({
  notObject: 'must be an object',
  unknownField: 'is not a known field',
  notOneOf: 'must be one of {list}',
  unknownGroup: 'names the group {group}, which does not exist',
})
