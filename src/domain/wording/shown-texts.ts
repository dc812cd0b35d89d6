/**
 * The words in which people see the texts that are recorded in the log (base/refusals/). These may be reworded freely.
 * The first row that matches a text rewords it. A row that alters its text is a special case of a row beside it.
 */
import { approvalText, fieldText, ruleText } from '../../base/refusals/approval-texts.js'
import { machineText, originText } from '../../base/refusals/machine-texts.js'

/**
 * A name in braces is a placeholder. Its name decides what it matches in a recorded text:
 *
 * - `id`, `ourId`, `ids`: hashes, shown with eight digits
 * - `list`, `at`, `text`, `rest`: any text
 * - `why`: another recorded text, which is reworded too
 * - any other name: one word
 */
export type Wordings = readonly [recorded: string, shown: string]

const machine = machineText.templates
const origin = originText.templates
const approval = approvalText.templates
const rule = ruleText.templates
const field = fieldText.templates

const digestNotPromoted = machine.notPromoted
  .replace('{source}', '/deployments/{source}/sha256-{ourId}')
  .replace('{path}', '/deployments/{target}/sha256-{id}')

/** Whole messages of state-machine/, and the reasons that they embed. */
// prettier-ignore
export const machineWordings: readonly Wordings[] = [
  [machine.wrongCluster, 'The message was signed for cluster {id}, but this is cluster {ourId}.'],
  [machine.unknownKey, 'The key {id} is not registered in this cluster.'],
  [machine.keyOfOther, 'The key {id} does not belong to {person}.'],
  [machine.keyRevoked, 'The key {id} of {person} is revoked.'],
  [machine.wrongKeyUse, 'The key {id} is registered for {list}. This needs {text}.'],
  [machine.keyPending, 'The key {id} has not acknowledged the log yet.'],
  [machine.keyAcknowledged, 'The key {id} has already acknowledged the log.'],
  [machine.reportedAlready, 'The key {id} has already reported on this revision.'],
  [machine.badSignature, 'The signature of {person} does not match the message.'],
  [machine.typeNotForPeople, 'People cannot send messages of type "{type}".'],
  [machine.isAgent, '{person} is a pipeline or AI agent. Only humans can do this.'],
  [machine.isService, '{person} is a service. Only humans can do this.'],
  [machine.sequenceTooLow, '{person} has already used sequence number {last} on this change, so {seq} is too low.'],
  [machine.seenUnknown, 'The field `seen` must be the genesis head, not a checkpoint of size {size}.'],
  [machine.messageExpired, 'The message has expired (`notAfter`). Sign it again.'],
  [machine.notInGroups.replace('{list}', '{group}'), '{person} is not in the group {group}.'],
  [machine.notInGroups, '{person} is not in any of these groups: {list}.'],
  [machine.tooManyRules, '{count} rules apply to the change, and the limit is {most}. Split the change.'],
  [machine.tooFewApprovers, 'Too few people can approve this change. {why}'],
  [digestNotPromoted.replace('{why}', machine.notStoodYet), 'It goes to {target} after {stood} in {source}.'],
  [digestNotPromoted, 'It goes to {target} after {stood} in {source}. {why}'],
  [machine.notPromoted, '{path} takes only what has been in force at {source} for {stood}. {why}'],
  [machine.noneSelected, 'This stage has reached no replica yet. Its replicas are selected when nothing else holds it.'],
  [machine.selectionHeld, 'No replicas are selected while the rollout is held.'],
  [machine.selectedAlready, 'These replicas are already selected.'],
  [machine.awaitsReports, 'It waits for reports of replicas. {why}'],
  [machine.tooFewTallies, '{have} of the {need} nodes needed have seen its replicas and watched metrics stay healthy.'],
  [machine.noRecordNeeded, 'No rule asks how long these values have been healthy.'],
  [machine.choicesUnchecked, 'This change is a standing approval. Check each of its alternatives, and say so in the result.'],
  [machine.noUsesLeft, 'The standing approval {name} allows no more changes today. It allows {most} in each day of UTC.'],
  [machine.choiceReadersDiffer, 'One alternative cannot have paths with different readers: {list}.'],
  [machine.tooManyTemporary, '{person} has {most} temporary switches that have yet to end. Withdraw one first.'],
  [machine.oneWayInEmergency, '{path} is one-way, so it cannot be rolled back with the rest of an emergency that is not ratified. Propose it in a change of its own.'],
  [machine.sponsorOfOther, 'Only a pipeline or AI agent has a sponsor. Name none, or yourself.'],
  [machine.lapsedBeneath, 'An emergency at {path} was not ratified, so the earlier value is back. Roll this change back, and propose it again.'],
  [`{why} ${machine.unitsWillNotRun}`, '{why} If the replicas there will not run it, withdraw this change, and propose a fix, or the same values without --then.'],
  [`${machine.notStoodYet}{rest}`, 'That time is not over yet.{rest}'],
  [`${machine.lacksTallies}{rest}`, 'A majority of the nodes has not confirmed that yet.{rest}'],
  [`${machine.unitsUnhealthy}{rest}`, 'Its replicas there are unhealthy. Time counts again once they run it and stay healthy.{rest}'],
  [`${machine.lacksHealthyTime}{rest}`, 'Only time with healthy replicas counts, and it has not had enough yet.{rest}'],
  [machine.baseMoved, 'Somebody changed {list} first.'],
  [machine.assertMoved, 'Somebody changed {list}, which this change relies on.'],
  [machine.wrongNextRevision, 'Change {id} is at revision {revision}. The next revision must be {next}.'],
  [machine.kindChanged, 'The change is of kind {kind}. A new revision cannot have another kind.'],
  [machine.openQuota, '{person} has reached the quota of open changes ({most}).'],
  [machine.dailyQuota, '{person} has reached the quota of proposals per day ({most}).'],
  [machine.personOpenLimit, '{person} has reached the limit of open changes ({most}).'],
  [machine.clusterOpenLimit, 'The cluster has reached its limit of open changes ({most}).'],
  [machine.levelMustRise, 'The new feature level must be higher than the current one.'],
  [machine.messageTooLarge, 'The message has {bytes} bytes, and the limit is {most}.'],
  [machine.wrongPartSize, 'The detached part {id} does not have the signed size.'],
  [machine.tooManyOneWayGlobs, 'The services would have {count} one-way globs, and the limit is {most}.'],
  [machine.tooManySchemaGlobs, 'The schemas would have {count} globs, and the limit is {most}.'],
  [machine.existingValueFails, 'An existing value does not match the new schema: {why}'],
  [machine.wrongContent, 'The fingerprint does not match the current revision.'],
  [machine.laterDecision, '{person} has made a later decision.'],
  [machine.mayNotWithdraw, '{person} cannot withdraw this change. Only its author, its sponsor, or a human who may propose changes to its paths can.'],
  [machine.notManual, 'This change is activated automatically.'],
  [machine.inState, 'Change {id} is {state}.'],
  [machine.rulesChanged, 'The rules for the change have changed.'],
  [machine.riskChanged, 'A new risk report has arrived. Review it and approve again.'],
  [machine.reportFromFuture, 'The report is based on log index {index}, which does not exist yet.'],
  [machine.riskTimeoutNotStarted, 'Waiting for a risk report.'],
  [machine.riskPending, 'Waiting for a risk report. If none arrives in time, the change counts as high risk.'],
  [machine.notScheduledYet, 'The change is scheduled for later.'],
  [machine.delayNotStarted, 'The change weakens the rules, so it is delayed. The delay starts in a moment.'],
  [machine.delayed, 'The change weakens the rules, so it is delayed.'],
  [machine.windowsNeverMeet, 'The time windows of its rules never overlap.'],
  [machine.outsideWindow, 'The change is outside the time window of its rules.'],
  [machine.frozen, 'A path of the change is frozen.'],
  [machine.dependencyNotActive, 'Waiting for these changes to be active: {ids}.'],
  [machine.dependencyNotRolledOut, 'Waiting for these changes to be fully rolled out: {ids}.'],
  [machine.overlapsBake, 'An earlier change to the same path is still in its bake time.'],
  [machine.openExpired, 'It was not approved in time.'],
  [machine.useExpired, 'It was approved, but not activated in time.'],
  [machine.lifeExpired, 'It was open for longer than the cluster allows (`lifeMax`).'],
  [machine.noGrant, 'This change has no pre-approved rollback.'],
  [machine.grantExpired, 'The pre-approved rollback of this change has expired.'],
  [machine.writtenSince, 'A later change has written {list}.'],
  [machine.overwritten, 'A later change has written {list}.'],
  [machine.rolledBackAlready, 'Change {id} was already rolled back.'],
  [machine.nothingToRollBack, 'Change {id} is {state}, so there is nothing to roll back.'],
  [machine.unknownTarget, 'There is no change {change} to roll back.'],
  [machine.wrongTargetContent, 'The fingerprint in `target` does not match that change.'],
  [machine.notRestored, 'A rollback must restore the previous values. This one does not for {path}.'],
  [machine.pathLeftOut, 'A rollback must restore every path of the change. {path} is missing.'],
  [machine.previousNotRolledOut, 'The previous value of {list} was not fully rolled out, so it cannot be restored. Propose the value that you want.'],
  [machine.oneWay, 'A service marks these paths as one-way: {list}.'],
  [machine.wrongTrigger, 'The metric {signal} does not trigger a rollback of this change.'],
  [machine.frozenAlready, 'Detectors have already frozen the paths of change {id}.'],
  [machine.freezeReason, 'Detectors blame change {id}, which cannot be rolled back automatically.'],
  [machine.notEmergency, 'Change {id} is not an emergency change.'],
  [machine.notActiveToRatify, 'Change {id} is {state}. It can be ratified only once it is active.'],
  [machine.ratifiedAlready, 'Change {id} is already ratified.'],
  [machine.unratified, 'This emergency change was not ratified in time, so it was rolled back.'],
  [machine.unratifiedAndBlocked, 'This emergency change was not ratified in time, and cannot be rolled back automatically. {why}'],
  [machine.cannotStage, 'A change with stages needs a pre-approved rollback of all its paths. {why}'],
  [machine.stageRules, 'Its rules do not allow one (`rollback`).'],
  [machine.stageBake, 'Its last stage has no bake time (`bake`).'],
  [machine.stageAuthor, 'The proposal turns the rollback off (`rollback`).'],
  [machine.stageOneWay, 'A service marks its paths as one-way.'],
  [machine.stageDelay, 'Its rollback plan weakens the rules.'],
  [machine.stagePathsStay, '{list} would not be rolled back.'],
  [machine.pausedAlready, 'Change {id} is already paused.'],
  [machine.notPaused, 'Change {id} is not paused.'],
  [machine.noStageInState, 'Change {id} is {state}, so it has no next stage.'],
  [machine.noStages, 'Change {id} has no stages.'],
  [machine.rolledOutAlready, 'The last stage of change {id} has begun, so there is no stage to pause or resume. Replicas may still be restarting for it, and only a rollback stops that.'],
  [machine.noAutopilot, 'No autopilot is set, so nothing is done automatically about unhealthy nodes.'],
  [machine.autopilotChanged, 'The autopilot has changed since this report was made.'],
  [machine.nothingToReview, 'No action on {node} is waiting for a review.'],
  [machine.unknownNode, '{node} is not a node of this cluster.'],
  [machine.isolatedByPeople, '{node} was isolated manually.'],
  [machine.notReplaceable, '{node} cannot be replaced automatically. It is not a voter that was isolated as silent.'],
  [machine.notStandby, '{node} is not an available standby learner.'],
  [machine.actionFailed, 'The action "{action}" for the symptom "{symptom}" has failed since the autopilot was set.'],
  [machine.actionUnproved, 'The action "{action}" for the symptom "{symptom}" is not listed in `safe`, and has not succeeded often enough here.'],
  [machine.nodeNeeded, 'Without {node}, the healthy voters would not be a majority.'],
  [machine.reportStillCounts, '{person} has already reported this, and that report still counts.'],
  [machine.detectorWithoutVoter, 'The detector {person} is not assigned to a voter, so its report does not count.'],
  [machine.clockNotAlone, 'A change that sets log time back cannot have other paths, a schedule or dependencies.'],
  [machine.clockNotEarlier, 'The new time must be earlier than the current log time.'],
  [machine.retentionMustRise, 'The first leaf to keep must be later than the current one.'],
  [machine.retentionTooLate, 'Only leaves before the last certified one can be deleted. {count} are certified.'],
  [machine.originInvalid, 'The proof from the other cluster is not accepted: {text}.'],
  [machine.originRolledBack, 'The change was rolled back in the other cluster.'],
  [machine.originNotRolledBack, 'The change was not rolled back in the other cluster.'],
  [machine.originTakenAlready, '{path} already has the value from index {taken} of {cluster}. This change is from index {index}.'],
]

/** Each shown text replaces the whole message that embeds the reason. */
// prettier-ignore
export const originWordings: readonly Wordings[] = [
  [origin.tooFewApprovers, 'Too few people known here approved the change in the other cluster: {have} of {need}.'],
  [origin.tooEarly, 'The change has not been active in the other cluster for long enough.'],
  [origin.beforeFollowed, 'The change was activated before this cluster began to follow the other one.'],
  [origin.stateNotShown, 'The proof from the other cluster does not show the current state of the change.'],
  [origin.otherContent, 'The proof from the other cluster is for different content.'],
  [origin.otherChange, 'The proof from the other cluster is for a different change.'],
  [origin.notConfig, 'The change in the other cluster is of kind {kind}. Only config changes can be taken over.'],
  [origin.otherLog, 'The proof is from the log {log}, not from {expected}.'],
]

/** Whole messages of approval/, and the reasons that they embed. */
// prettier-ignore
export const approvalWordings: readonly Wordings[] = [
  [approval.unknownKey, 'The key is not registered in this cluster.'],
  [approval.notHuman, '{person} is not a human. Only humans can approve.'],
  [approval.noRule, 'No policy covers {path}.'],
  [approval.authorNotAllowed, '{person} may not propose changes to {path} (rule {rule}). {why}'],
  [approval.sponsorNotInGroups, 'The sponsor {person} is not in any of these groups: {list}.'],
  [approval.sponsorInactive, 'The sponsor {person} is not an active human.'],
  [approval.serviceProposes, 'Services cannot propose changes.'],
  [approval.noAgents, 'The rule does not allow pipelines or AI agents.'],
  [approval.outOfScope, 'The path is outside the scope of {person}.'],
  [approval.sponsorMissing, 'A pipeline or AI agent must name its sponsor.'],
  [approval.notInGroups.replace('{list}', '{group}'), '{person} is not in the group {group}.'],
  [approval.notInGroups, '{person} is not in any of these groups: {list}.'],
  [approval.pathOfNoKind, 'No kind of change can write {path}.'],
  [approval.pathOfOtherKind, '{path} needs a change of kind {needed}, but this one is of kind {kind}.'],
  [approval.levelTooLow, 'The cluster is at feature level {level}. Level {needed} is needed for {text}.'],
  [approval.tooMuchWork, 'The schema check exceeds its limit of {most} steps at {path}.'],
  [approval.recipientChanged, 'The value for {path} is sealed for an old recipient of {service}.'],
  [approval.notAge, 'The sealed value for {path} is not in the age format.'],
  [approval.sealedForOtherPath, 'The value for {path} was not sealed for this path.'],
  [approval.sealedForOthers, 'The value for {path} is sealed for other recipients than its key reference lists.'],
  [approval.selfApproval, '{person} cannot approve this: they wrote it, sponsor its author, or started the job that proposed it.'],
  [approval.keyTooNew, 'The key is too new: its cool-off was not over when the change was proposed.'],
  [approval.contentChanged, 'The content of the change is not what was signed.'],
  [approval.rulesChanged, 'The rules for the change have changed since it was reviewed.'],
  [approval.riskChanged, 'The change has a new risk report since it was reviewed.'],
  [approval.inGenesis, 'genesis: {why}'],
  [approval.tooFewAtTier.replace('{tier}', 'low'), 'Rule {rule} needs more approvers than the group {group} has.'],
  [approval.tooFewAtTierWithout, 'Rule {rule} needs more approvers than the group {group} has when {person} is the author or sponsor (at {tier} risk).'],
  [approval.tooFewAtTier, 'Rule {rule} needs more approvers than the group {group} has (at {tier} risk).'],
  [approval.tooFewToRatify, 'Rule {rule} needs more people to ratify than the group {group} has.'],
  [approval.tooFewToRatifyWithout, 'Rule {rule} needs more people to ratify than the group {group} has when {person} is the author or sponsor.'],
  [approval.windowsNeverMeet, 'The time windows of the rules for {path} never overlap.'],
  [approval.pathLockedOut, 'No rule would cover {path}, so nobody could change it again.'],
  [approval.noProposer, 'No active human would be allowed to propose changes to {path}.'],
  [approval.tooFewKnownVoters, 'After this change, only {known} of {count} voters would be existing nodes. They must be a majority. Add the new nodes as learners first.'],
  [approval.tooManyVoters, 'After this change there would be {count} voters, and the limit is {most}.'],
  [approval.nodeIdUsed, 'The node id {node} was used before and cannot be used again.'],
]

/** Each follows the name of a rule. */
// prettier-ignore
export const ruleWordings: readonly Wordings[] = [
  [rule.belowMinimum, 'requires too few approvals: {count}. The minimum for its paths is {floor}.'],
  [rule.ratifyBelowMinimum, 'requires too few approvals in `ratify`: {count}. The minimum for its paths is {floor}.'],
  [rule.tooManyApprovals, 'requires {count} approvals, and the limit is {most}.'],
  [rule.tooManyTogether, 'and the rules that overlap it require {count} approvals, and the limit is {most}.'],
  [rule.oneServiceRollsBack, 'lets one service of {group} roll back alone. Its `count` in rollback.by must be at least 2.'],
  [rule.noHumansRollBack, 'needs a group of humans in rollback.by.'],
  [rule.noTime, 'leaves no time to change {path}. Its `{field}` must be longer than 0s.'],
]

/** Each follows the name of a field. */
// prettier-ignore
export const fieldWordings: readonly Wordings[] = [
  [field.requiredWhen, 'is required when {text}, and not allowed otherwise'],
  [field.requiredFor, 'is required for {text}, and not allowed otherwise'],
  [field.requiredForReplace, 'and caughtUp are required for replace, and not allowed otherwise'],
  [field.duplicate, 'is a duplicate'],
  [`${field.duplicate}{rest}`, 'is a duplicate{rest}'],
  [field.emergencyPlan, 'cannot be "ops" for an emergency: its rollback always restores the previous values'],
  [field.mustNameOrigin, 'must include {path}, which is used to verify the origin'],
  [field.afterTooShort, 'must be at least 1m, so that a node is not replaced while it restarts'],
  [field.notDetectorGroup, 'is not a group of detectors'],
  [field.notNode, 'is not a node'],
  [field.freezeOrder, 'must start (from) before it ends (until)'],
  [field.windowOrder, 'must start (from) before it ends (to). Split a window that passes midnight in two'],
  [field.proofFixed, 'cannot change after registration'],
  [field.ownerFixed, 'cannot change: a key keeps its owner'],
  [field.revokedIsFinal, 'cannot change: the key is revoked'],
  [field.removedIsFinal, 'cannot change: the person is removed, and the id cannot be used again'],
  [field.nodeKey, 'is the key of a node, and cannot belong to a person'],
  [field.proofOfOther, 'was made for another person or key'],
  [field.notInEmergencyRule, 'is not allowed in an emergency rule'],
  [field.unknownDocument, 'is not a known path under /sys/'],
  [field.valueNotInline, 'must have a plain value, not a detached or sealed one'],
  [field.unsupported, 'is not supported below feature level 12: raise the level, or {text}'],
  [field.schemaUnderSys, 'is under /sys/, where schemas do not apply'],
  [field.stagesOnlyForConfig, 'are only for changes of kind config, not {kind}'],
  [field.sharesMustRise, 'must have increasing shares'],
]
