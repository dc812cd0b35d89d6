// @integration
/** Somebody who proposes first under a derived id, or under its short id, stops no job. */
import t from 'tap'
import { Readership } from '../../../src/core/approval/index.js'
import { shortId } from '../../../src/base/short-id.js'
import { survey, type Followed, type FederationRoute } from '../../../src/tasks/federation/index.js'
import { ImportIds } from '../../../src/tasks/file-sync/plan/change-ids.js'
import { changeOfPullRequest } from '../../../src/tasks/file-sync/plan/pull-request-change.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { documentOf } from '../../support/state-machine/federation.js'

const squats: Readonly<Record<string, (changeId: string) => string>> = {
  id: (changeId) => changeId,
  'short id': (changeId) => shortId(changeId).padEnd(32, '0'),
}

for (const [what, squat] of Object.entries(squats)) {
  await t.test(`a pull request whose ${what} is taken gets another`, async (t) => {
    const {
      client,
      cluster: { harness },
    } = await grpcHarness(t)
    const origin = {
      clusterId: harness.clusterId,
      person: 'agent',
      repository: 'shop/config',
      number: 7,
      below: '/prod/',
      source: 'prod.env',
    }
    const { unusedId } = await changeOfPullRequest(client, origin)
    harness.propose({ by: 'bob', changeId: squat(unusedId) })
    const after = await changeOfPullRequest(client, origin)
    t.equal(after.latest, undefined)
    t.not(shortId(after.unusedId), shortId(unusedId))
  })

  await t.test(`a courier whose ${what} is taken still proposes the change`, async (t) => {
    const there = await grpcHarness(t)
    const here = await grpcHarness(t)
    there.cluster.harness.carry({ by: 'alice', set: { '/prod/pool': 4 } }, ['bob', 'carol'])
    const { harness } = here.cluster
    const ids = { clusterId: harness.clusterId, sourceId: there.cluster.harness.clusterId }
    const route: FederationRoute = { name: 'eu', ...ids, here: here.client, there: there.client }
    const cluster = documentOf(there.cluster.harness)
    const followed: Followed = { cluster, versions: [cluster], modRevision: 1 }
    const firstId = (await survey(route, followed))[0]?.here.nextId ?? ''
    harness.propose({ by: 'bob', changeId: squat(firstId) })
    const [after] = await survey(route, followed)
    t.equal(after?.next, 'propose')
    t.not(shortId(after?.here.nextId ?? firstId), shortId(firstId))
  })
}

await t.test(
  'an import of the same content from another source gets another short id',
  async (t) => {
    const { client, cluster } = await grpcHarness(t)
    const run = {
      clusterId: cluster.harness.clusterId,
      person: 'alice',
      below: '/prod/',
      lastWrite: 0,
    }
    const readership = new Readership([], [])
    const idFor = async (source: string): Promise<string> =>
      (await new ImportIds(client, { ...run, readership, source }).next([])) ?? ''
    const { changeId } = cluster.harness.propose({ by: 'alice', changeId: await idFor('old.env') })
    t.not(shortId(await idFor('new.env')), shortId(changeId))
  },
)
