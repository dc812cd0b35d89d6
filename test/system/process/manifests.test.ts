// @slow
/** Kubernetes manifests and the systemd unit say what a node and `countersign init` really do. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { parseAllDocuments } from 'yaml'
import { run } from '../../cli/terminal.js'
import { readRepositoryFile } from '../../support/repository.js'

interface Container {
  readonly name: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  readonly startupProbe?: { readonly periodSeconds: number; readonly failureThreshold: number }
}

interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec: {
    readonly selector: object
    readonly serviceName?: string
    readonly template?: {
      readonly metadata: { readonly labels: object }
      readonly spec: {
        readonly containers: readonly Container[]
        readonly initContainers: readonly Container[]
      }
    }
  }
}

const manifests = parseAllDocuments(readRepositoryFile('cluster/kubernetes/countersign.yaml')).map(
  (document) => document.toJS() as Manifest,
)
const found = (kind: string): Manifest => {
  const manifest = manifests.find((each) => each.kind === kind)
  if (manifest === undefined) throw new Error(`There is no ${kind}.`)
  return manifest
}
const stateful = found('StatefulSet')
const { containers, initContainers } = stateful.spec.template?.spec ?? {
  containers: [],
  initContainers: [],
}
const [node] = containers
const [place] = initContainers

await t.test('a node listens where the manifests look for it', async (t) => {
  const workingDirectory = t.testdir()
  const nodes = [0, 1, 2].flatMap((n) => {
    const name = `${stateful.metadata.name}-${n}`
    return ['--node', `${name}=${name}.${stateful.spec.serviceName ?? ''}`]
  })
  const made = ['init', '--example', '--dir', 'c', '--listen', '0.0.0.0', ...nodes]
  t.equal((await run(made, { workingDirectory })).exit, 0)
  const written = readFileSync(
    path.join(workingDirectory, 'c/nodes/countersign-0/node.json'),
    'utf8',
  )
  const { listen } = JSON.parse(written) as { listen: Record<string, string> }
  t.same(
    Object.fromEntries(
      node?.ports?.map((port) => [port.name, `0.0.0.0:${port.containerPort}`]) ?? [],
    ),
    listen,
  )
  for (const { kind, spec } of manifests.filter((each) => each.kind === 'Service')) {
    t.same(spec.selector, stateful.spec.template?.metadata.labels, kind)
  }
})

await t.test('a node starts only once somebody has brought its folder', async (t) => {
  const config = node?.args?.at(-1) ?? ''
  const mount = node?.volumeMounts[0]?.mountPath ?? '?'
  t.ok(config.startsWith(`${mount}/`), 'it stands on the volume')
  const [shell = '', flag = '', script = ''] = place?.command ?? []
  t.match(script, config)
  const file = path.join(t.testdir(), config)
  const here = script.replaceAll(config, file).replace('sleep 1', 'exit 3')
  t.equal(spawnSync(shell, [flag, here]).status, 3, 'it waits')
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, '{}')
  t.equal(spawnSync(shell, [flag, here]).status, 0, 'it goes on')
})

await t.test('a node may check a large store before it answers', (t) => {
  const { periodSeconds = 0, failureThreshold = 0 } = node?.startupProbe ?? {}
  t.ok(
    periodSeconds * failureThreshold >= 3600,
    'for an hour, as docs/operating/kubernetes-nodes.md says',
  )
  t.end()
})

await t.test('the unit and the pod run the command that the help has', async (t) => {
  const unit = readRepositoryFile('cluster/systemd/countersign@.service')
  const [, words = ''] = /^ExecStart=.*main\.js (.*)$/m.exec(unit) ?? []
  const workingDirectory = t.testdir()
  for (const argv of [words.replaceAll('%i', 'node-1').split(' '), node?.args ?? []]) {
    const ran = await run([...argv, '--json'], { workingDirectory })
    t.match(ran.json.error, { code: /^(?!USAGE)/ }, 'the options are understood')
    t.match(ran.json.command, 'node')
  }
})
