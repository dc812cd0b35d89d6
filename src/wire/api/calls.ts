/** What travels in the service `Calls` (proto/countersign/v1/calls.proto): many unary calls on one stream. */
import { changesMethods, configMethods } from './methods.js'

/** Size limit of one request or answer. A larger one would delay the calls behind it. */
export const streamedBytesMax = 16 * 1024
export const callsInBatchMax = 64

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
