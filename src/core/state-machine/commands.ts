/**
 * The content of a `command` entry in the Raft log. `wire/` decodes the stored bytes into these types, and the state
 * machine checks them. The formats are in proto/countersign/v1/log.proto.
 */
import type { Envelope } from '../signing/envelope.js'

export type Command =
  /** One signed message, with the detached parts that it names. Each part is the canonical JSON of `{salt, value}`. */
  | {
      readonly kind: 'submit'
      readonly envelope: Envelope
      readonly detached: readonly Uint8Array[]
    }
  /** Advances log time, the cluster's agreed clock. It holds signed clock readings of exactly a majority of voters. */
  | { readonly kind: 'tick'; readonly stamps: readonly Envelope[] }
  /** A checkpoint of the audit log as a signed note, cosigned by enough nodes. */
  | { readonly kind: 'checkpoint'; readonly note: Uint8Array }
  /**
   * Invalid bytes of a known format version. They change nothing, and show that the leader was faulty. On an unknown
   * format version the node halts instead.
   */
  | { readonly kind: 'undecodable'; readonly reason: string }

export interface CommittedCommand {
  readonly index: number
  readonly term: number
  readonly command: Command
}
