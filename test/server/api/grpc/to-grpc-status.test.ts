// @integration
/** What an error costs in headers, and what of it always arrives. */
import { status } from '@grpc/grpc-js'
import t from 'tap'
import { toGrpcStatus } from '../../../../src/server/api/grpc/to-grpc-status.js'
import {
  CountersignError,
  refusal,
  type ErrorDetails,
  type Refusal,
} from '../../../../src/base/errors.js'
import { decodeRefusal, refusalTrailer } from '../../../../src/wire/index.js'

const statusOf = (refused: Refusal) => toGrpcStatus(CountersignError.fromRefusal(refused))

/** As HTTP/2 counts them: 32 bytes beside each name and value. */
function headerBytes(sent: ReturnType<typeof toGrpcStatus>): number {
  const headers = {
    ...sent.metadata.toHttp2Headers(),
    'grpc-status': String(sent.code),
    'grpc-message': encodeURI(sent.details),
  }
  return Object.entries(headers).reduce(
    (sum, [name, value]) => sum + name.length + String(value).length + 32,
    0,
  )
}

await t.test('an error stays below 8 KiB of headers, in any script', (t) => {
  const texts = {
    ascii: 'a long reason ',
    percent: '100 % ',
    umlauts: 'ÄÖÜß',
    chinese: '配置已经改变',
    emoji: '🚀',
    family: '👩‍👩‍👧‍👦',
    half: '\ud83d',
  }
  for (const [script, text] of Object.entries(texts)) {
    for (const times of [1, 100, 1000, 10_000]) {
      const long = text.repeat(times)
      const facts: readonly (ErrorDetails | undefined)[] = [
        undefined,
        { text: long },
        { list: Array.from({ length: 100 }, () => long.slice(0, 100)) },
        Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`f${i}`, long.slice(0, 128)])),
      ]
      for (const details of facts) {
        const sent = statusOf(refusal('STALE_BASE', long, details))
        const name = `${script} ${times} ${Object.keys(details ?? {}).join()}`
        t.ok(headerBytes(sent) < 8 * 1024 - 512, `${name}: ${headerBytes(sent)}`)
        t.match(sent, { code: status.FAILED_PRECONDITION, details: /^STALE_BASE: / })
        const [trailer] = sent.metadata.get(refusalTrailer)
        t.match(decodeRefusal(trailer as Buffer), { code: 'STALE_BASE' })
      }
    }
  }
  t.end()
})

await t.test('a message is cut between characters', (t) => {
  for (const character of ['🚀', '👩‍👩‍👧‍👦', 'ü', 'u\u0308']) {
    const { details } = statusOf(refusal('STALE_BASE', `x${character.repeat(2000)}`))
    const kept = details.replace('STALE_BASE: x', '').replace(/…$/, '')
    t.ok(kept.length > 100)
    t.equal(kept.replaceAll(character, ''), '')
  }
  const short = 'Zwölf Änderungen 🚀'
  t.equal(statusOf(refusal('STALE_BASE', short)).details, `STALE_BASE: ${short}`)
  t.end()
})

await t.test('a plain client finds the leader in a trailer', (t) => {
  const details = { leaderId: 'node-2', term: 3, clientAddress: '10.0.0.2:7200' }
  const told = statusOf(refusal('NOT_LEADER', 'ask node-2', details))
  t.same(told.metadata.get('countersign-leader'), ['10.0.0.2:7200'])
  const strange = statusOf(
    refusal('NODE_ISOLATED', 'ask it', { ...details, clientAddress: 'größer:7200' }),
  )
  t.same(strange.metadata.get('countersign-leader'), [], 'it is in the facts')
  const unknown = { ...details, leaderId: null, clientAddress: null }
  const untold = statusOf(refusal('NOT_LEADER', 'nobody leads', unknown))
  t.same(untold.metadata.get('countersign-leader'), [])
  t.end()
})
