import path from 'node:path'
import t from 'tap'
import type { CliEnvironment } from '../../src/cli/environment.js'
import { LearnedNodes } from '../../src/cli/learned-nodes.js'
import type { ClusterDirectory, ClusterNode } from '../../src/client/api/index.js'
import { a, b, c, d } from '../client/api/follow/servers.js'

await t.test('what was learned is kept outside the folder, until cluster.json changes', (t) => {
  const home = t.testdir({ file: '' })
  let nowMs = 1
  const open = (HOME: string, nodes: readonly ClusterNode[]): LearnedNodes =>
    new LearnedNodes(
      { variables: { HOME }, wallMs: () => nowMs } as unknown as CliEnvironment,
      {
        directory: '/no/such/folder',
        clusterId: 'x',
        nodes,
        restores: [],
      } as unknown as ClusterDirectory,
    )
  open(home, [a]).keep([a, b])
  t.same(open(home, [a]).cluster.nodes, [a, b])
  t.same(open(home, [c]).cluster.nodes, [c])
  const isNews = (...members: ClusterNode[]): boolean => open(home, [a]).isNews(members)
  t.same([isNews(a, b), isNews(a, c), isNews(a, c), isNews(a, d)], [false, true, false, true])
  nowMs += 3_600_000
  t.ok(isNews(a, d), 'an unsettled difference is looked into again')
  const homeless = open(path.join(home, 'file'), [a])
  homeless.keep([b])
  t.same([homeless.canKeep, homeless.cluster.nodes], [false, [b]])
  t.end()
})
