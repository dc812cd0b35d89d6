import t from 'tap'
import {
  ownsPlace,
  serviceRecordOf,
  serviceRecordsOf,
  type Person,
  type Service,
} from '../../../src/core/approval/index.js'
import { configurationOf, readServices } from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const detector = {
  id: 'detector',
  kind: 'service',
  displayName: 'D',
  status: 'active',
} satisfies Person
const mail = { ...detector, id: 'mail', scope: ['/prod/mail/**'] } satisfies Person
const stale = {
  name: 'mail',
  reads: ['/test/mail/**'],
  calls: [],
  recipient: 'age1x',
} satisfies Service

await t.test('the scope overrules the reads of the document', async (t) => {
  t.strictSame(serviceRecordOf(mail, stale), {
    name: 'mail',
    status: 'active',
    prefixes: ['/prod/mail/'],
    reads: ['/prod/mail/**'],
    recipient: 'age1x',
  })
})

await t.test('the scope of an agent with the same name is not that of the service', async (t) => {
  const record = serviceRecordOf({ ...mail, kind: 'agent', sponsor: 'ann' }, stale)
  t.match(record, { status: 'described', reads: stale.reads })
  t.notOk(ownsPlace(record, '/prod/mail/key') || ownsPlace(record, '/test/mail/key'))
})

await t.test('only an active service owns its folders', async (t) => {
  t.ok(ownsPlace(serviceRecordOf(mail), '/prod/mail/key'))
  t.notOk(ownsPlace(serviceRecordOf({ ...mail, status: 'suspended' }), '/prod/mail/key'))
})

await t.test('each service is listed once, and a detector is none', async (t) => {
  const records = serviceRecordsOf([mail, detector], [stale, { ...stale, name: 'api' }])
  t.strictSame(
    records.map(({ name }) => name),
    ['api', 'mail'],
  )
})

await t.test('risk reports and blame find the readers of a path by their scope', async (t) => {
  const documents = new Map<string, Json>([
    ['/sys/people/mail', mail],
    ['/sys/services/mail', { name: 'mail', reads: stale.reads, calls: [] }],
  ])
  const services = readServices(configurationOf(documents))
  t.match(services.readersOf('/prod/mail/host'), [{ name: 'mail' }])
  t.strictSame(services.readersOf('/test/mail/host'), [])
})
