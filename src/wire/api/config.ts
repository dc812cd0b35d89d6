import type { EntryView, HistoryView, Viewer } from '../../domain/queries/index.js'
import type { WrittenPath } from '../../core/state-machine/index.js'
import { countersign, malformed } from '../protobuf.js'
import {
  answer,
  bytes,
  custom,
  explicit,
  flag,
  joined,
  list,
  message,
  named,
  number,
  optional,
  request,
  text,
  texts,
  uint64,
  unary,
  word,
  type Converts,
  type Codec,
  type ValueOf,
} from './message.js'
import { readMode, reportMethods } from './reports.js'
import { entryRollout, reader } from './rollout.js'
import { content, liveContent } from './values.js'

const v1 = countersign.v1
type V1Viewer = Pick<countersign.v1.GetEntryRequest.$Properties, 'reader' | 'tree'>

// ---- entries ----------------------------------------------------------------------------------

export const entry = message(() => v1.Entry, {
  path: text,
  content: named('The content of an entry', liveContent),
  createRevision: uint64,
  modRevision: uint64,
  changeId: text,
  key: optional(
    message(() => v1.KeyStanding, {
      state: named('key.state', word('pending', 'waiting', 'active', 'revoked')),
      registeredAt: optional(uint64),
      acknowledgedAt: optional(uint64),
      countsFrom: optional(uint64),
    }),
  ),
  rollout: optional(entryRollout),
}) satisfies Converts<EntryView>

/** `tree` takes precedence if a reader is named too. */
const viewer = custom<Viewer | undefined, V1Viewer>(
  (value) => {
    if (value === undefined) return null
    return value === 'tree' ? { tree: true } : { reader: reader.toWire(value) }
  },
  (wire, name) => {
    if (wire?.tree === true) return 'tree'
    return wire?.reader ? reader.fromWire(wire.reader, name) : undefined
  },
)

// ---- history ----------------------------------------------------------------------------------

const historyItem = message(() => v1.HistoryItem, {
  path: text,
  modRevision: uint64,
  previousModRevision: uint64,
  at: uint64,
  changeId: text,
  title: text,
  author: text,
  approvers: texts,
  content: named('The content of a past write', content),
  rollout: optional(entryRollout),
  standing: optional(text),
  isEnd: optional(flag),
}) satisfies Converts<HistoryView>

// ---- watch ------------------------------------------------------------------------------------

const written = message(() => v1.WrittenPath, {
  path: text,
  modRevision: uint64,
  previousModRevision: uint64,
  createRevision: uint64,
  content: named('The content of a written path', content),
}) satisfies Converts<WrittenPath>

const started = message(() => v1.WatchStarted, { revision: uint64 })
const progress = message(() => v1.WatchProgress, {
  revision: uint64,
  stale: optional(text),
  membersDigest: optional(text),
  caughtUp: optional(flag),
})
const batch = message(() => v1.WatchBatch, {
  revision: uint64,
  at: uint64,
  changeId: text,
  written: list(written),
  /** True if another activation of the same revision follows. */
  more: flag,
  /** The receipt file (src/core/audit/receipt/), if it was requested. */
  receipt: optional(bytes),
  /** In place of `receipt`, if the watch allows it. */
  deflatedReceipt: optional(bytes),
  /** In place of `written`, if the reader may not see the receipt. */
  restricted: optional(
    list(
      message(() => v1.SkippedWrite, {
        path: text,
        modRevision: uint64,
        isCreation: flag,
        isDeletion: flag,
      }),
    ),
  ),
})

export type WatchResponse =
  | ({ readonly kind: 'started' } & ValueOf<typeof started>)
  | ({ readonly kind: 'progress' } & ValueOf<typeof progress>)
  | ({ readonly kind: 'batch' } & ValueOf<typeof batch>)

const watched = answer(() => v1.WatchResponse, {
  started: optional(started),
  progress: optional(progress),
  batch: optional(batch),
})

const watchResponse: Codec<WatchResponse> = {
  encode: (value) => watched.encode({ [value.kind]: value }),
  decode(received) {
    const { started, progress, batch } = watched.decode(received)
    if (started) return { kind: 'started', ...started }
    if (progress) return { kind: 'progress', ...progress }
    if (batch) return { kind: 'batch', ...batch }
    throw malformed('The watch message is of no known kind')
  },
}

export const configMethods = {
  get: unary(
    'Config/Get',
    request(() => v1.GetEntryRequest, { path: text, local: flag, reader: joined(viewer) }),
    answer(() => v1.GetEntryResponse, { entry, revision: uint64 }),
  ),
  list: unary(
    'Config/List',
    request(() => v1.ListEntriesRequest, {
      prefix: text,
      within: optional(texts),
      local: flag,
      /** 0 means the server's default. */
      limit: number,
      /** Empty starts at the first path. */
      after: text,
      reader: joined(viewer),
      longPage: optional(flag),
      receipts: optional(text),
      lineage: optional(flag),
      deflate: optional(flag),
    }),
    answer(() => v1.ListEntriesResponse, {
      entries: list(entry),
      revision: uint64,
      /** Empty on the last page. */
      next: text,
      receiptSet: optional(bytes),
      isDeflated: optional(flag),
    }),
  ),
  watch: {
    ...unary(
      'Config/Watch',
      request(() => v1.WatchRequest, {
        prefix: text,
        within: optional(texts),
        /** The receipt level; absent for no receipts. The server validates it. */
        receipts: optional(text),
        lineage: optional(flag),
        /** The name of the watching service. The server validates it. */
        consumer: optional(text),
        readMode: optional(text),
        mode: optional(readMode),
        reader: optional(reader),
        everyStage: optional(flag),
        skipRestricted: optional(flag),
        recheck: optional(flag),
        deflate: optional(flag),
        /** 0 means the whole history; absent means from now on. */
        afterRevision: named('after_revision', explicit(uint64)),
      }),
      watchResponse,
    ),
    responseStream: true,
  },
  history: unary(
    'Config/History',
    request(() => v1.HistoryRequest, {
      path: text,
      local: flag,
      /** 0 means the server's default. */
      limit: number,
      /** 0 starts at the newest write. */
      before: uint64,
    }),
    answer(() => v1.HistoryResponse, { items: list(historyItem), revision: uint64 }),
  ),
  ...reportMethods,
}
