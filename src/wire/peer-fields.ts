/** The kinds of fields that the messages between nodes share. */
import type { LogIndex, Term } from '../core/raft/index.js'
import {
  bytes,
  custom,
  message,
  number,
  optional,
  text,
  uint64,
  type Kind,
  type ValueOf,
} from './api/message.js'
import { wordLengthMax } from './limits.js'
import { countersign, malformed, ownBytes } from './protobuf.js'
import { indexFromWire, termFromWire } from './raft-codec.js'

const peer = countersign.peer.v1

/** Refuses a decoded value for which `holds` is false. `complaint` gets the field's name. */
export function checked<Value, Wire>(
  kind: Kind<Value, Wire>,
  holds: (value: Value) => boolean,
  complaint: (name: string) => string,
): Kind<Value, Wire> {
  return custom(kind.toWire, (wire, name) => {
    const value = kind.fromWire(wire, name)
    if (!holds(value)) throw malformed(complaint(name))
    return value
  })
}

/** Puts the value of a `oneOf` case under a member, instead of spreading it. */
export function under<Name extends string, Value, Wire>(
  member: Name,
  { toWire, fromWire }: Kind<Value, Wire>,
): Kind<Readonly<Record<Name, Value>>, Wire> {
  return custom(
    (value) => toWire(value[member]),
    (wire, name) => ({ [member]: fromWire(wire, name) }) as Record<Name, Value>,
  )
}

export const logIndex = custom<LogIndex, number>(uint64.toWire, indexFromWire)
export const term = custom<Term, number>(uint64.toWire, termFromWire)

/** A copy, because a view would keep the whole received message in memory. */
export const keptBytes = custom<Uint8Array, Uint8Array>(bytes.toWire, ownBytes)

/** A short string, such as an id or an address. */
export const shortText = checked(
  text,
  ({ length }) => length <= wordLengthMax,
  (name) => `${name} is too long`,
)

const run = message(
  () => peer.Run,
  {
    /** Chosen at random by each process. */
    id: shortText,
    /** Grows with each stream that the process dials. */
    attempt: uint64,
    /** How long the process has run. */
    ageMs: uint64,
  },
  'run',
)

/** Identifies the process that runs a node. */
export type Run = ValueOf<typeof run>

export const hello = message(
  () => peer.Hello,
  {
    clusterId: shortText,
    nodeId: shortText,
    incarnation: shortText,
    protocolMin: number,
    protocolMax: number,
    featureLevelMax: number,
    /** host:port where the node serves clients. */
    clientAddress: shortText,
    /** The node's peer address (host:port); empty if it announces none. */
    peerAddress: shortText,
    /** The URL of its web page. */
    pageUrl: optional(shortText),
    /** The node's build, only for display. */
    version: optional(shortText),
    commit: optional(shortText),
    /** Absent in calls outside the Raft stream. */
    run: optional(run),
  },
  'hello',
)

export type Hello = ValueOf<typeof hello>

/** The `hello` that a call outside the Raft stream must carry. */
export const sender = (what: 'The request' | 'The answer') =>
  custom(hello.toWire, (wire, name) => {
    if (!wire) throw malformed(`${what} does not name its sender`)
    return hello.fromWire(wire, name)
  })
