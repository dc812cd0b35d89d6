/** How the OpenAPI document describes `/config/*` and `/reports`. */
import type {
  Label,
  PlainReport,
  ReadMode,
  ReportDetails,
  RequestCounts,
  ReplicaProblem,
  ReplicaReport,
} from '../../../core/approval/index.js'
import {
  answerWith,
  described,
  emptyAnswer,
  errorSchema,
  withBearerToken,
  type DescribedAnswer,
} from './described.js'
import {
  anyJson,
  anyObject,
  boolean,
  explained,
  integer,
  listOf,
  objectOf,
  optional,
  orNull,
  text,
  texts,
  type Schema,
} from './json-schemas.js'

const sealed = objectOf(
  { ciphertext: explained(text, 'An age file, in base64.'), keyReference: text },
  'SealedValue',
)

const entry = objectOf(
  {
    path: text,
    revision: explained(integer, 'The index that wrote it.'),
    value: optional(anyJson),
    sealed: optional(sealed),
    deleted: optional(explained(boolean, 'Only in a stream.')),
  },
  'Entry',
)

const list = objectOf(
  {
    revision: explained(integer, "The server's index. Pass it as `since` to follow the list."),
    entries: listOf(entry),
    next: explained(orNull(text), 'Pass it as `after` for the next page. Null on the last one.'),
  },
  'EntryList',
)

const written = listOf(entry)

const events: Schema = {
  ...text,
  description: 'Server-Sent Events. `x-events` has the JSON data of each kind of event.',
  'x-events': {
    change: objectOf({ revision: integer, at: integer, changeId: text, written }, 'ChangeEvent'),
    position: objectOf({ revision: integer, written }, 'PositionEvent'),
    refused: errorSchema,
  },
}

const headers = {
  ETag: explained(text, 'Pass it as `If-None-Match`.'),
  'Countersign-Revision': explained(integer, "The server's index."),
  Age: explained(integer, 'Seconds since the nodes last confirmed the values of this server.'),
}

const reading = {
  security: withBearerToken,
  headers: objectOf({
    'If-None-Match': optional(explained(text, 'The `ETag` of the answer that the caller has.')),
    'Last-Event-ID': optional(explained(text, 'The event after which a stream continues.')),
  }),
}

function answersWith(
  content: DescribedAnswer['content'],
): Readonly<Record<number, DescribedAnswer>> {
  return {
    200: {
      description: 'The values, or with `Accept: text/event-stream` a stream of their changes.',
      headers,
      content: { ...content, 'text/event-stream': { schema: events } },
    },
    304: { ...emptyAnswer('Nothing has changed.'), headers },
  }
}

export const configOperations = described(
  {
    ...reading,
    operationId: 'getValue',
    summary: 'Read or follow one value',
    url: '/config/:path',
    params: objectOf({
      path: explained(text, 'A path such as `prod/shop/timeout_ms`. Its slashes may be escaped.'),
    }),
    response: {
      ...answersWith({
        'application/json': { schema: anyJson },
        'application/vnd.countersign.sealed+json': { schema: sealed },
      }),
      404: answerWith('Nothing is set at this path: `UNKNOWN_PATH`.', errorSchema),
    },
  },
  {
    ...reading,
    operationId: 'listValues',
    summary: 'Read or follow the values under a prefix',
    description: 'The answer is a list, or with `tree` one nested object.',
    url: '/config/:prefix/',
    params: objectOf({
      prefix: explained(
        text,
        'A prefix without its last slash, such as `prod/shop`, or `/` for all values. Its slashes may be escaped.',
      ),
    }),
    response: answersWith({
      'application/json': { schema: { anyOf: [list, { ...anyObject, title: 'Tree' }] } },
    }),
  },
)

/** The other details serve our own programs, and config.proto describes them. */
type OwnProgramsReport = Omit<
  ReplicaReport,
  'person' | Exclude<keyof ReportDetails, 'artifact' | 'readMode' | 'isWaiting' | 'requests'>
>

const replica = objectOf<OwnProgramsReport>(
  {
    unit: explained(text, "The replica's name."),
    labels: optional(listOf(objectOf<Label>({ name: text, value: text }))),
    reads: explained(texts, 'The prefixes and paths that it reads.'),
    revision: explained(integer, 'The index up to which it has applied everything.'),
    run: optional(explained(text, 'Random, and new at each start.')),
    problem: optional(
      objectOf<ReplicaProblem>({
        kind: explained(text, '`refused`, `failing` or `reverted`.'),
        revision: integer,
        why: optional(text),
        forMs: optional(integer),
      }),
    ),
    presence: optional(explained(text, '`left` in its last report.')),
    artifact: optional(explained(text, 'The image or version that it runs.')),
    readMode: optional(
      objectOf<Pick<ReadMode, 'kind' | 'service' | 'hasIdentity' | 'allowed'>>({
        kind: explained(text, '`environment` or `library`.'),
        service: optional(text),
        hasIdentity: explained(boolean, 'It can open secrets.'),
        allowed: optional(texts),
      }),
    ),
    isWaiting: optional(explained(boolean, 'It waits for its first values.')),
    requests: optional(
      objectOf<RequestCounts>({
        total: explained(integer, 'The requests that it has answered since its start.'),
        errors: explained(integer, 'Those that have failed.'),
        durations: optional(explained(listOf(integer), 'The requests in each bucket of time.')),
      }),
    ),
  },
  'ReplicaReport',
)

const report = objectOf<PlainReport>(
  {
    everyMs: explained(integer, 'The next report comes within this time.'),
    units: listOf(replica),
  },
  'Report',
)

const signatures = listOf(objectOf({ keyid: text, sig: text }))
const envelope = objectOf({ payload: text, payloadType: text, signatures }, 'SignedReport')

export const reportOperations = described({
  operationId: 'sendReport',
  summary: 'Report what replicas have applied',
  description:
    'Send a plain report with a token, or a signed one. See docs/reference/unit-reports.md.',
  security: withBearerToken,
  body: { anyOf: [report, envelope] },
  response: { 204: emptyAnswer('The report was taken.') },
})
