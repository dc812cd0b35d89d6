/**
 * `npm run demo`: shows the approval workflow on a temporary cluster of three real nodes. Exits with 0 only if every
 * expectation held.
 */
import { Narrator } from '../../testing/harness/narrator.js'
import { forgery, fourthPerson, leaderDies, movedBase, quorum, sameEverywhere } from './steps.js'
import { ProcessCluster } from '../../testing/harness/process-cluster.js'
import { WatchingService } from './watching-service.js'

const narrator = new Narrator((line) => {
  console.log(line)
}, process.stdout.isTTY)

async function runDemo(harness: ProcessCluster): Promise<void> {
  narrator.report(`${await harness.leader()} leads`)
  for (const { id, client } of harness.cluster.file.nodes) {
    narrator.report(`${id} is process ${harness.cluster.node(id).pid ?? '?'}, clients at ${client}`)
  }
  const service = new WatchingService(harness.client, '/prod/payments/')
  try {
    await service.started()
    const scenes = [quorum, leaderDies, movedBase, forgery, fourthPerson, sameEverywhere]
    for (const scene of scenes) await scene({ narrator, harness, service })
  } finally {
    await service.stop()
  }
}

narrator.scene('three nodes found a cluster; none is special')
try {
  const harness = await ProcessCluster.open({
    typed: (command) => {
      narrator.typed(command)
    },
  })
  // Ctrl-C must leave neither processes nor keys behind.
  process.once('SIGINT', () => {
    void harness.close().finally(() => process.exit(130))
  })
  try {
    await runDemo(harness)
  } finally {
    await harness.close()
  }
} catch (error) {
  narrator.fail(error instanceof Error ? error.message : String(error))
}
narrator.sumUp()
process.exitCode = narrator.allHeld ? 0 : 1
