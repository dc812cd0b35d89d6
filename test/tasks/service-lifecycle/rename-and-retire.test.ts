import t from 'tap'
import { generateIdentity } from '../../../src/client/api/index.js'
import type { ServiceCell } from '../../../src/domain/queries/index.js'
import {
  renameService,
  retireService,
  type LifecycleDialog,
} from '../../../src/tasks/service-lifecycle/index.js'
import { openTeam, unexpected } from '../team.js'

const { access, client, approve, put, valuesIn, openIds } = await openTeam(t)
const running = new Set<string>()
client.getService = ({ name }) => {
  const units = running.has(name) ? 1 : 0
  const cell: ServiceCell = {
    environment: '/prod/',
    record: name,
    folder: `/prod/${name}/`,
    reads: [],
    health: 'healthy',
    units,
    states: { healthy: units },
    running: [],
    rollouts: [],
    waiting: [],
    temporary: [],
    switches: [],
    counts: { running: 0, rollouts: 0, waiting: 0, temporary: 0, switches: 0 },
    isPartial: false,
  }
  return Promise.resolve({
    value: { name, health: cell.health, cells: [cell], units: [], unitsTotal: 0, differences: [] },
    revision: 0,
  })
}

const dialog: LifecycleDialog = {
  refusalOf: () => Promise.resolve(undefined),
  confirm: () => Promise.resolve(),
  activate: unexpected,
  warn: unexpected,
  onLeftOpen: unexpected,
}

for (const id of ['shop', 'mail']) {
  await put(`/sys/people/${id}`, {
    id,
    displayName: id,
    kind: 'service',
    status: 'active',
    scope: [`/prod/${id}/**`],
  })
  await put(`/prod/${id}/POOL`, 4)
}

await t.test('nothing is proposed while a unit runs, or without consent', async (t) => {
  running.add('mail')
  await t.rejects(retireService(access, dialog, 'mail'), /1 replica of mail still runs/)
  running.clear()
  const confirm = () => Promise.reject(new Error('Declined.'))
  await t.rejects(retireService(access, { ...dialog, confirm }, 'mail'), /Declined/)
  t.same(await openIds(), [])
})

await t.test('a retirement deletes the settings, and is never proposed twice', async (t) => {
  const outcome = await retireService(access, dialog, 'mail')
  if (outcome.kind !== 'proposed') unexpected(outcome)
  await t.rejects(retireService(access, dialog, 'mail'), /is still open/)
  await approve(outcome.proposed.changes)
  t.same(await valuesIn('/prod/mail/'), {})
  t.equal((await retireService(access, dialog, 'mail')).kind, 'retired-already')
})

await t.test('a rename asks for keys for the new name, and moves the settings', async (t) => {
  const outcome = await renameService(access, dialog, {
    name: 'shop',
    to: 'store',
    keyStore: {
      has: () => Promise.resolve(false),
      async findOrMake(wanted) {
        t.match(wanted, { id: 'store', prefix: '/prod/store/' })
        return { keys: [], recipient: (await generateIdentity()).recipient }
      },
    },
    readIdentities: () => Promise.resolve([]),
    askForSecrets: () => Promise.resolve(new Map<string, Uint8Array>()),
  })
  if (outcome.kind !== 'proposed') unexpected(outcome)
  await approve(outcome.proposed.changes)
  t.same(await valuesIn('/prod/'), { 'store/POOL': 4 })
})
