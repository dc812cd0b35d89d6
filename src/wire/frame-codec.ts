/** Codecs for the frames of the peer stream. Decoders throw only MALFORMED_REQUEST, whatever the input. */
import type { Message } from '../core/raft/index.js'
import {
  as,
  custom,
  flag,
  joined,
  list,
  message,
  named,
  oneOf,
  optional,
  text,
  texts,
  uint64,
  type Kind,
  type ValueOf,
} from './api/message.js'
import { readerFinding } from './api/readers.js'
import { readMode } from './api/reports.js'
import { knownSimulation } from './api/simulations.js'
import { trialProgram } from './api/trials.js'
import { envelope } from './api/values.js'
import { configurationIdsMax, frameMessagesMax } from './limits.js'
import { checked, hello, keptBytes, shortText, under } from './peer-fields.js'
import { countersign, decodeBytes, encodeView, malformed, safeInteger } from './protobuf.js'
import { messageFromWire, messageToWire } from './raft-codec.js'

const peer = countersign.peer.v1

const exactBytes = (length: number) =>
  checked(
    keptBytes,
    (bytes) => bytes.length === length,
    (name) => `${name} is not ${length} bytes long`,
  )

/** A list with one item for each node at most. `items` names them in the error. */
function perNode<Value, Wire>(items: string, kind: Kind<Value, Wire>) {
  const { toWire, fromWire } = list(kind)
  return custom(toWire, (wire, name) => {
    if (wire && wire.length > configurationIdsMax)
      throw malformed(`${name} holds too many ${items}`)
    return fromWire(wire, name)
  })
}

/** Null if nothing was measured. 0 is a measurement. */
const measuredMs = custom<number | null, number>(
  (ms) => ms,
  (wire, name) => (wire == null ? null : safeInteger(wire, name)),
)

const link = message(
  () => peer.LinkVitals,
  { peer: text, roundTripMs: measuredMs, usualMs: measuredMs, silentMs: uint64, breaks: uint64 },
  'link',
)

const vitalsReport = message(
  () => peer.Vitals,
  {
    id: uint64,
    /** The id of the receiver's latest report (0 before the first), and how long ago it arrived. */
    answeredId: uint64,
    heldMs: uint64,
    /** The sender's wall time since the epoch. */
    wallMs: measuredMs,
    vitals: joined(
      message(
        () => peer.Vitals,
        { diskMs: measuredMs, pausedMs: uint64, links: perNode('links', link) },
        'vitals',
      ),
    ),
  },
  'vitals',
)

/** A node's measurements of itself and its links. Times are whole milliseconds. */
export type VitalsReport = ValueOf<typeof vitalsReport>

const setBackReport = message(
  () => peer.SetBack,
  {
    node: shortText,
    incarnation: shortText,
    /** The end of its log before its disk was reverted to an older copy. */
    lastTerm: uint64,
    lastIndex: uint64,
    /** Wall time of the node that noticed it. */
    noticedMs: uint64,
  },
  'setBack',
)

export type SetBackReport = ValueOf<typeof setBackReport>

const start = message(
  () => peer.Stand,
  { startedMs: as('atMs', uint64), writesAtStart: as('writes', uint64) },
  'stand',
)

const startIfKnown = custom<
  ValueOf<typeof start> | undefined,
  countersign.peer.v1.Stand.$Properties
>(
  (value) => (value === undefined ? null : start.toWire(value)),
  (wire, name) => {
    const value = start.fromWire(wire, name)
    return value.atMs > 0 ? value : undefined
  },
)

const diskReport = message(
  () => peer.Stand,
  {
    /** The time and write count at the start of the sender's process. */
    start: joined(startIfKnown),
    /** Counts writes. It decreases only if the disk was set back to an older copy. */
    writes: uint64,
    lastTerm: uint64,
    lastIndex: uint64,
    /** Members that run on an older copy of their disk, as far as the node knows. */
    setBack: perNode('nodes', setBackReport),
  },
  'stand',
)

export type DiskReport = ValueOf<typeof diskReport>

const cosignature = message(
  () => peer.Cosignature,
  {
    size: uint64,
    root: exactBytes(32),
    /** Timestamp and signature: the part of a C2SP cosignature after the key id. */
    signature: exactBytes(72),
    /** The checkpoint's signature by the log key. */
    logSignature: exactBytes(64),
  },
  'cosignature',
)

const mark = message(() => peer.Delivered.Mark, { key: shortText, atMs: uint64 }, 'mark')

const logout = message(
  () => peer.Logouts.Logout,
  { reader: shortText, notAfterMs: uint64 },
  'logout',
)

/** Every frame but `messages`. All entries and heartbeats travel in that one, and it is faster by hand. */
const otherFrame = oneOf(() => peer.Frame, 'frame', 'The frame', {
  hello: under('hello', hello),
  /** For log time. A peer answers only if its log has reached `lastIndex`. */
  stampRequest: message(() => peer.StampRequest, { id: uint64, lastIndex: uint64 }, 'stampRequest'),
  stamp: message(() => peer.Stamp, { id: uint64, envelope: named('The stamp', envelope) }, 'stamp'),
  /** For the audit log's tree with `size` leaves. */
  cosignRequest: message(() => peer.CosignRequest, { size: uint64 }, 'cosignRequest'),
  cosignature,
  consumers: message(() => peer.Consumers, {
    consumers: list(message(() => peer.Consumer, { name: text, prefix: text })),
    modes: optional(
      list(message(() => peer.WatchMode, { prefix: text, mode: optional(readMode) })),
    ),
  }),
  statement: message(() => peer.Statement, {
    envelope: named('The statement', envelope),
    detached: list(keptBytes),
  }),
  reports: message(() => peer.Reports, {
    envelopes: named('The report', list(envelope)),
    missed: texts,
    readers: optional(list(readerFinding)),
    trialPrograms: optional(list(trialProgram)),
    guests: optional(list(readerFinding)),
    simulations: optional(list(knownSimulation)),
  }),
  vitals: under('report', vitalsReport),
  /** Another process dials from `address` and claims to be the receiver's node. */
  rollCall: message(() => peer.RollCall, { address: shortText, runId: shortText }, 'rollCall'),
  present: message(() => peer.Present, { leaving: flag }),
  stand: as('diskReport', under('report', diskReport)),
  delivered: message(() => peer.Delivered, { marks: list(mark), asks: flag, answers: flag }),
  logouts: message(
    () => peer.Logouts,
    { logouts: list(logout), round: uint64, answers: flag },
    'logouts',
  ),
})

/** One frame of the peer stream, both directions: proto/countersign/peer/v1/raft.proto. */
export type Frame =
  { readonly kind: 'messages'; readonly messages: readonly Message[] } | ValueOf<typeof otherFrame>

const wireFrame = peer.Frame

/** The bytes may be part of a shared pool. Send them at once; do not keep them. */
export function encodeFrame(frame: Frame): Uint8Array {
  if (frame.kind !== 'messages') return encodeView(wireFrame, otherFrame.toWire(frame))
  return encodeView(wireFrame, { messages: { messages: frame.messages.map(messageToWire) } })
}

export function decodeFrame(bytes: Uint8Array): Frame {
  const wire = decodeBytes(wireFrame, bytes, 'The frame')
  if (wire.frame !== 'messages') return otherFrame.fromWire(wire, 'The frame')
  const messages = wire.messages.messages ?? []
  if (messages.length > frameMessagesMax) throw malformed('The frame holds too many messages')
  return { kind: 'messages', messages: messages.map(messageFromWire) }
}
