/** The simulation of proposed flags on a replica's recent users. trials.proto and changes.proto explain the fields. */
import type { FlagQuestion, SimulatedFlag, Simulation } from '../../domain/flags/index.js'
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

const { v1 } = countersign

export interface SimulateRequest {
  readonly unit: string
  readonly folders: readonly string[]
  readonly answer?: { readonly id: string; readonly flag: SimulatedFlag }
}

export interface SimulateAnswer {
  readonly question?: FlagQuestion & { readonly id: string }
  readonly askAgainMs: number
}

/** What the leader tells the other nodes. */
export interface KnownSimulation {
  readonly changeId: string
  readonly revision: number
  readonly folders: readonly string[]
  readonly simulation: Simulation
}

const simulatedFlag = message(() => v1.SimulatedFlag, {
  path: text,
  outcome: word('counted', 'few-users', 'too-large', 'proposer-limit', 'replica-limit'),
  users: optional(number),
  keyless: optional(number),
  changed: optional(number),
  isNew: optional(flag),
  rules: optional(
    list(
      message(() => v1.SimulatedRule, {
        position: number,
        matched: optional(number),
        matchedWithoutCase: optional(number),
        missingAttribute: optional(text),
      }),
    ),
  ),
  rulesLeftOut: optional(number),
}) satisfies Converts<SimulatedFlag>

export const simulation = message(() => v1.Simulation, {
  service: text,
  flags: list(simulatedFlag),
  isRunning: optional(flag),
  hasMore: optional(flag),
}) satisfies Converts<Simulation>

export const knownSimulation = message(() => countersign.peer.v1.KnownSimulation, {
  changeId: text,
  revision: number,
  folders: texts,
  simulation,
}) satisfies Converts<KnownSimulation>

export const simulate = unary(
  'Trials/Simulate',
  request(() => v1.SimulateRequest, {
    unit: text,
    folders: texts,
    answer: optional(message(() => v1.FlagAnswer, { id: text, flag: simulatedFlag })),
  }),
  answer(() => v1.SimulateResponse, {
    question: optional(
      message(() => v1.FlagQuestion, {
        id: text,
        author: text,
        path: text,
        before: optional(text),
        after: text,
      }),
    ),
    askAgainMs: number,
  }),
)
