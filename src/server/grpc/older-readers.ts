/** Notices readers that verify, but are from before feature level 15 (docs/large-changes.md#older-readers). */
import type { ServerUnaryCall } from '@grpc/grpc-js'
import { hasFeature } from '../../approval/index.js'
import { readVerifiedLevel } from '../../wire/index.js'
import type { ServiceContext } from './handlers.js'

type Call = Pick<ServerUnaryCall<Buffer, Buffer>, 'metadata' | 'getPeer' | 'once'>

const repeatMs = 10_000

/** Call it for each call that wants receipts. A watch is noted again and again while it lasts. */
export function noteIfOlder({ onOlderReader }: ServiceContext, call: Call): void {
  const level = readVerifiedLevel(call.metadata.get('user-agent')[0])
  if (onOlderReader === undefined || hasFeature(level, 'largeChanges')) return
  onOlderReader(call.getPeer())
  const timer = setInterval(onOlderReader, repeatMs, call.getPeer()).unref()
  // grpc-js reports every finished call as cancelled.
  call.once('cancelled', () => clearInterval(timer))
}
