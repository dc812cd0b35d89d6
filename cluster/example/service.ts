/** Runs the example service under `exec --trial`. Nothing waits for it, and the cluster works without it. */
import { existsSync } from 'node:fs'
import { chmod, copyFile, mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { splitAddress } from '../../src/base/address.js'
import { messageOf } from '../../src/base/errors.js'
import { connect } from '../../src/client/api/index.js'
import type { ClusterFile } from '../../src/tasks/provisioning/launcher/index.js'
import { addService } from './add-service.js'
import { Background } from './background.js'

const trialsLevel = 16
/** The service listens this far above the first node's page, so that several example clusters can run at once. */
const portOffset = 50

/** Returns a function that stops the service. */
export function startService(
  file: ClusterFile,
  print: (line: string) => void,
): () => Promise<void> {
  const logFile = path.join(file.directory, 'logs', 'checkout.log')
  const background = new Background(logFile)
  void rm(logFile, { force: true })
    .then(() => serve(file, background, print))
    .catch(async (thrown: unknown) => {
      if (background.signal.aborted) return
      print(
        `\nThe example service checkout is not running, so it tries no changes. ${messageOf(thrown)}`,
      )
      if (existsSync(logFile)) print(`See ${path.relative(process.cwd(), logFile)}`)
      await background.stop()
    })
  return () => background.stop()
}

async function serve(
  file: ClusterFile,
  background: Background,
  print: (line: string) => void,
): Promise<void> {
  const { directory, nodes, ca } = file
  const [first] = nodes
  if (first === undefined) return
  const joined = path.join(directory, 'checkout', 'cluster')
  const app = path.join(directory, 'checkout', 'app')
  await mkdir(app, { recursive: true })
  if (!existsSync(path.join(joined, 'services', 'checkout.json'))) {
    const client = connect({ addresses: nodes.map((node) => node.client), ca })
    try {
      if ((await client.status(first.client)).featureLevel < trialsLevel) {
        throw new Error(
          `This cluster is older than trials. To start over with a new one, stop it and delete ${directory}`,
        )
      }
      await addService({ file, client, background, joined })
    } finally {
      client.close()
    }
  }
  const script = path.join(app, 'checkout.mjs')
  await copyFile(path.join(import.meta.dirname, 'checkout.js'), script)
  // A trial sees only files that everybody may read.
  await Promise.all([chmod(app, 0o755), chmod(script, 0o644)])
  const { host, port } = splitAddress(first.status)
  const url = new URL(`http://${first.status}/`)
  url.port = String(port + portOffset)
  const program = [process.execPath, path.basename(script), host, url.port]
  background.signal.throwIfAborted()
  print(`\nStarting the example service checkout at ${url.href}. It reads /prod/checkout/.`)
  await background.run(
    ['exec', '--dir', joined, '--trial', '--health', url.href, '--', ...program],
    app,
  )
}
