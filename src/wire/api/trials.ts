/** The lease under which one unit tries the changes of its service. trials.proto explains the fields. */
import { countersign } from '../protobuf.js'
import {
  answer,
  flag,
  list,
  message,
  number,
  optional,
  request,
  text,
  texts,
  unary,
  word,
  type Converts,
} from './message.js'
import { simulate } from './simulations.js'

const { v1 } = countersign

export type TrialObstacle = 'no-isolation' | 'no-key'

export interface TriedRevision {
  readonly changeId: string
  readonly revision: number
}

export interface LeaseRequest {
  readonly unit?: string
  readonly program: string
  readonly reads: readonly string[]
  readonly obstacle?: TrialObstacle
  readonly trying?: TriedRevision
  readonly troubled?: readonly string[]
  readonly yields?: boolean
  readonly isNew?: boolean
  readonly known?: string
}

export interface DueTrial extends TriedRevision {
  readonly author: string
  readonly reason: 'missing' | 'outdated' | 'inconclusive'
  readonly isEmergency: boolean
  readonly isRequired: boolean
  readonly attempt: number
}

export interface LeaseAnswer {
  readonly holds: boolean
  readonly due: readonly DueTrial[]
  readonly isObsolete: boolean
  readonly askAgainMs: number
  readonly version: string
}

/** What the leader tells the other nodes about a program. It has left if it has neither a holder nor an obstacle. */
export interface TrialProgram {
  readonly service: string
  readonly program: string
  readonly reads: readonly string[]
  readonly holder?: string
  readonly obstacle?: TrialObstacle
  readonly troubled: readonly string[]
}

export const troubledTrialsMax = 32

const obstacle = optional(word('no-isolation', 'no-key'))
const triedRevision = { changeId: text, revision: number }

const dueTrial = message(() => v1.DueTrial, {
  ...triedRevision,
  author: text,
  reason: word('missing', 'outdated', 'inconclusive'),
  isEmergency: flag,
  isRequired: flag,
  attempt: number,
}) satisfies Converts<DueTrial>

export const trialProgram = message(() => countersign.peer.v1.TrialProgram, {
  service: text,
  program: text,
  reads: texts,
  holder: optional(text),
  obstacle,
  troubled: texts,
}) satisfies Converts<TrialProgram>

export const trialsMethods = {
  lease: unary(
    'Trials/Lease',
    request(() => v1.LeaseRequest, {
      unit: optional(text),
      program: text,
      reads: texts,
      obstacle,
      trying: optional(message(() => v1.TriedRevision, triedRevision)),
      troubled: optional(texts),
      yields: optional(flag),
      isNew: optional(flag),
      known: optional(text),
    }),
    answer(() => v1.LeaseResponse, {
      holds: flag,
      due: list(dueTrial),
      isObsolete: flag,
      askAgainMs: number,
      version: text,
    }),
  ),
  simulate,
}
