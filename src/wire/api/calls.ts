/** Service `Calls` (proto/countersign/v1/calls.proto): many unary calls on one stream. */
import { countersign } from '../protobuf.js'
import { changesMethods } from './changes.js'
import { configMethods } from './config.js'
import {
  answer,
  bytes,
  flag,
  list,
  message,
  optional,
  request,
  text,
  uint64,
  unary,
  type ValueOf,
} from './message.js'
import { refused } from './refusals.js'

const v1 = countersign.v1

/** Size limit of one request or answer. A larger one would delay the calls behind it. */
export const streamedBytesMax = 16 * 1024
export const callsInBatchMax = 64

const call = message(() => v1.StreamedCall, {
  number: uint64,
  method: text,
  request: bytes,
  traceparent: text,
})
export type StreamedCall = ValueOf<typeof call>

const callAnswer = message(() => v1.StreamedAnswer, {
  number: uint64,
  response: bytes,
  refusal: optional(refused),
  declined: flag,
})
export type StreamedAnswer = ValueOf<typeof callAnswer>

export const callsMethods = {
  stream: {
    ...unary(
      'Calls/Stream',
      request(() => v1.CallBatch, { calls: list(call) }),
      answer(() => v1.AnswerBatch, { answers: list(callAnswer) }),
    ),
    requestStream: true,
    responseStream: true,
  },
}

const { propose, decide, withdraw, activate, rollback, stage, acknowledge, attachRisk } =
  changesMethods
const submitting = [propose, decide, withdraw, activate, rollback, stage, acknowledge, attachRisk]
const streamedPaths: ReadonlySet<string> = new Set(
  [...submitting, configMethods.get].map(({ path }) => path),
)

/** True for the small, frequent calls that may share a stream. */
export function isStreamed(path: string): boolean {
  return streamedPaths.has(path)
}
