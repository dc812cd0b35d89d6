/** The types of fields that the generated messages take from other folders (scripts/build/messages/shapes.js). */
import type { Stage } from '../../core/approval/index.js'
import type { Activation } from '../../core/state-machine/index.js'
import type {
  ChangeView,
  EntryView,
  HealingView,
  PreviewView,
  StatusView,
} from '../../domain/queries/index.js'

export type { ErrorCode } from '../../base/error-table.js'
export type { Refusal } from '../../base/errors.js'
export type { StandingApproval as StandingDocument } from '../../core/approval/index.js'
export type {
  Entry as RaftEntry,
  LogIndex,
  Message as RaftMessage,
  Term,
} from '../../core/raft/index.js'
export type { Envelope, Json } from '../../core/signing/index.js'
export type { SnapshotDescription } from '../raft-codec.js'

/** Wider than the words of the field: other activations have no change, and are never sent. */
export type ActivationMode = Activation['mode']
export type AutopilotDocument = NonNullable<HealingView['autopilot']>['document']
export type ChangeCounts = StatusView['changesByState']
export type Counts<State extends string> = Readonly<Partial<Record<State, number>>>
export type HoldingAnswer = 'held' | 'never' | 'unknown'
export type LiveContent = EntryView['content']
export type PreviewEvents = PreviewView['events']
export type PreviewResult = PreviewView['result']
export type RolloutPlan = readonly Stage[]
export type Rules = ChangeView['rules']
