/** Three real nodes with a large state, each with the event loop probe, a webhook and a source of metrics. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { launch, type RunningCluster } from '../../../src/tasks/provisioning/launcher/launch.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { loopbackNodes } from '../bench-cluster.js'
import { runScript } from '../run-script.js'
import type { Size } from './large-state.js'
import { TurnFile } from '../../../cluster/testing/harness/turn-file.js'

export interface LargeCluster {
  readonly running: RunningCluster
  readonly size: Size
  readonly turns: TurnFile
  /** Returns the number of notices that the webhook has received. */
  notices(): number
  stop(): Promise<void>
}

export const exporterToken = 'stalls'

/** Starts the cluster in `directory`, and creates it first if the directory does not exist. */
export async function startLargeCluster(directory: string, size: Size): Promise<LargeCluster> {
  if (!existsSync(directory)) {
    const made = await runProgram(['init', '--example', '--dir', directory, ...loopbackNodes(3)])
    if (made.code !== 0) throw new Error(`init failed:\n${made.stderr}`)
    const NODE_OPTIONS = '--max-old-space-size=6144'
    await runScript('stalls/make-history.js', [directory, JSON.stringify(size)], { NODE_OPTIONS })
  }
  let notices = 0
  const receiver = createServer((request, response) => {
    notices += 1
    request.resume().on('end', () => response.end())
  }).listen(0, '127.0.0.1')
  await once(receiver, 'listening')
  await configure(directory, (receiver.address() as AddressInfo).port)
  const turns = new TurnFile(path.join(directory, 'turns.txt'))
  const running = await launch({
    directory,
    environment: {
      ...turns.environment,
      // One person sends all the load, so the limit per key is lifted.
      COUNTERSIGN_LIMITS_KEY_BYTES_PER_DAY: String(2 ** 40),
      COUNTERSIGN_LIMITS_WATCHERS_MAX: String(2 * size.watchers),
      // With no log kept behind a snapshot, a node that has missed one has to fetch it.
      COUNTERSIGN_RAFT_KEPT_ENTRIES: '0',
    },
    readyWithinMs: 600_000,
  })
  return {
    running,
    size,
    turns,
    notices: () => notices,
    async stop() {
      await running.stop()
      receiver.close()
      turns.close()
    },
  }
}

async function configure(directory: string, port: number): Promise<void> {
  const secretFile = 'webhook.secret'
  const tokenFile = 'exporter.token'
  for (const id of ['node-1', 'node-2', 'node-3']) {
    const inFolder = (name: string): string => path.join(directory, 'nodes', id, name)
    await writeFile(inFolder(secretFile), `whsec_${randomBytes(32).toString('base64')}`)
    await writeFile(inFolder(tokenFile), exporterToken)
    const config = {
      ...(JSON.parse(await readFile(inFolder('node.json'), 'utf8')) as object),
      webhooks: [{ url: `http://127.0.0.1:${port}/`, secretFile }],
      signals: [{ source: 'collector', secretFile: tokenFile }],
    }
    await writeFile(inFolder('node.json'), JSON.stringify(config, null, 2))
  }
}
