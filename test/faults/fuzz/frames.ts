/** Fuzz targets for bytes from other machines: peer frames, log entries and OpenTelemetry exports. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { CountersignError } from '../../../src/base/errors.js'
import { logIndex, term } from '../../../src/core/raft/index.js'
import {
  decodeCommand,
  decodeFetchAnswer,
  decodeFetchRequest,
  decodeFrame,
  decodeMetrics,
  encodeCommand,
  encodeFetchAnswer,
  encodeFetchRequest,
  encodeFrame,
  type Frame,
  type Hello,
} from '../../../src/wire/index.js'
import { repositoryRoot } from '../../support/repository.js'
import { commands, oneOfEach, submitted } from './recorded.js'
import { refusedWith, type Parser, type Target } from './target.js'

/** Checks that any value that decodes survives being encoded and decoded again. */
function codec<Value>(
  name: string,
  examples: readonly Value[],
  encode: (value: Value) => Uint8Array,
  decode: (bytes: Uint8Array) => Value,
): Parser {
  return {
    name,
    // Copied, because an encoder may return bytes from a pool that it reuses.
    seeds: examples.map((example) => new Uint8Array(encode(example))),
    run(input) {
      let value: Value
      try {
        value = decode(input)
      } catch (thrown) {
        return refusedWith(thrown, 'MALFORMED_REQUEST', 'VERSION_UNKNOWN', 'TOO_LARGE')
      }
      assert.deepEqual(decode(new Uint8Array(encode(value))), value)
      return true
    },
  }
}

const hello: Hello = {
  clusterId: 'c'.repeat(64),
  nodeId: 'node-1',
  incarnation: '1'.repeat(32),
  protocolMin: 1,
  protocolMax: 1,
  featureLevelMax: 9,
  clientAddress: '127.0.0.1:7101',
  peerAddress: '127.0.0.1:7201',
  run: { id: 'run', attempt: 1, ageMs: 5 },
}
const head = { from: 'node-1', to: 'node-2', term: term(3) }
const last = { lastIndex: logIndex(7), lastTerm: term(2) }
const link = { peer: 'node-2', roundTripMs: 1, usualMs: 1, silentMs: 0, breaks: 0 }
const setBack = { node: 'node-3', incarnation: hello.incarnation, noticedMs: 1, ...last }

const peerFrames: readonly Frame[] = [
  { kind: 'hello', hello },
  {
    kind: 'messages',
    messages: [
      { kind: 'vote', ...head, ...last, transfer: false },
      { kind: 'heartbeat', ...head, session: 1, commit: logIndex(7), readToken: 2 },
      {
        kind: 'append',
        ...head,
        session: 1,
        commit: logIndex(7),
        prevIndex: logIndex(7),
        prevTerm: term(2),
        entries: [
          { index: logIndex(8), term: term(3), kind: 'command', payload: Uint8Array.of(1) },
        ],
      },
    ],
  },
  {
    kind: 'cosignature',
    size: 9,
    root: new Uint8Array(32),
    signature: new Uint8Array(72),
    logSignature: new Uint8Array(64),
  },
  {
    kind: 'vitals',
    report: {
      id: 2,
      answeredId: 1,
      heldMs: 3,
      wallMs: 4,
      vitals: { diskMs: 1, pausedMs: 0, links: [link] },
    },
  },
  {
    kind: 'diskReport',
    report: { writes: 4, ...last, start: { atMs: 9, writes: 2 }, setBack: [setBack] },
  },
  { kind: 'delivered', marks: [{ key: 'k', atMs: 9 }], asks: true, answers: true },
  { kind: 'logouts', logouts: [{ reader: 'r', notAfterMs: 9 }], round: 2, answers: true },
  ...submitted
    .slice(0, 1)
    .map(({ envelope, detached }): Frame => ({ kind: 'statement', envelope, detached })),
]

const entry = codec(
  'entry of the log',
  oneOfEach(commands, ({ kind }) => kind).filter(({ kind }) => kind !== 'undecodable'),
  encodeCommand,
  (bytes) => {
    const command = decodeCommand(bytes)
    if (command.kind !== 'undecodable') return command
    throw new CountersignError('MALFORMED_REQUEST', command.reason)
  },
)

function metrics(format: 'protobuf' | 'json', file: string): Parser {
  return {
    name: `metrics in ${format}`,
    seeds: [readFileSync(path.join(repositoryRoot, 'test/fixtures/otlp', file))],
    run(input) {
      try {
        return decodeMetrics(input, format, () => true).length > 0
      } catch (thrown) {
        return refusedWith(thrown, 'MALFORMED_REQUEST', 'TOO_LARGE')
      }
    },
  }
}

export const frames: Target = [
  codec('frame', peerFrames, encodeFrame, decodeFrame),
  entry,
  codec(
    'request of a fetch',
    [{ hello, wanted: { kind: 'leaves', from: 1, size: 9 } }],
    encodeFetchRequest,
    decodeFetchRequest,
  ),
  codec('answer of a fetch', [{ kind: 'hello', hello }], encodeFetchAnswer, decodeFetchAnswer),
  metrics('protobuf', 'export-1.bin'),
  metrics('json', 'export-1.json'),
]
