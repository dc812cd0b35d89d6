/** What the operators do to set up their cluster and its services, and to change a setting. */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Json } from '../../../../src/core/signing/index.js'
import { ProcessCluster } from '../../harness/process-cluster.js'
import { runProgram } from '../../harness/program.js'
import { approve, run } from '../shop-cluster.js'
import { prefixOf, type ProgramName, type Values } from './programs.js'

type Document = Readonly<Record<string, Json>>

const stages = [
  { share: 10, bake: '20s' },
  { share: 100, bake: '15m' },
]

/** Starts a cluster that sends its notices to this URL. */
export function openCluster(url: string): Promise<ProcessCluster> {
  return ProcessCluster.open({
    initOptions: () => Promise.resolve(['--example', '--stages']),
    async prepare(directory) {
      const secretFile = path.join(directory, 'webhook.secret')
      await writeFile(secretFile, `whsec_${randomBytes(32).toString('base64')}`, { mode: 0o600 })
      for (const node of ['node-1', 'node-2', 'node-3']) {
        const file = path.join(directory, 'nodes', node, 'node.json')
        const config = JSON.parse(await readFile(file, 'utf8')) as Document
        await writeFile(file, JSON.stringify({ ...config, webhooks: [{ url, secretFile }] }))
      }
    },
  })
}

/** Lets the first values be set without a bake time, as if they had been there for long. */
export async function allowFirstValues(harness: ProcessCluster): Promise<void> {
  await setRule(harness, {
    propose: { groups: ['operators'] },
    need: [{ count: 2, group: 'operators' }],
  })
}

/** Copies the rule of `init --stages`, with a shorter first stage. */
export async function requireStages(harness: ProcessCluster): Promise<void> {
  const { rules } = await readDocument(harness, '/sys/policies/prod')
  await setRule(harness, {
    ...(rules as readonly Document[]).find((rule) => 'stages' in rule),
    stages,
  })
}

/** Invites the service, and lets it join in this folder. */
export async function invite(
  harness: ProcessCluster,
  name: string,
  prefix: string,
  folder: string,
): Promise<void> {
  const invited = await run(harness, 'invite', name, `--reads=${prefix}`, '--no-wait', '--as=alice')
  const joining = runProgram([
    'join',
    String(invited['invitation']),
    '--dir',
    folder,
    '--yes',
    '--timeout=2m',
  ])
  const added = await harness.until(
    `${name} to ask to join`,
    () => harness.countersign('person', 'add', name, '--as=alice', '--timeout=2m'),
    ({ ok }) => ok,
  )
  if (added.ok) await approve(harness, added.result)
  const { code, stderr } = await joining
  if (code !== 0) throw new Error(`${name} has not joined: ${stderr}`)
}

export async function describeCall(
  harness: ProcessCluster,
  caller: ProgramName,
  service: ProgramName,
): Promise<void> {
  const at = `/sys/services/${caller}`
  await harness.carry(at, {
    [at]: {
      ...(await readDocument(harness, at)),
      calls: [{ service, timeoutMs: 3000, retries: 0, milliCalls: 1000 }],
    },
  })
}

/** Proposes the values, with passwords sealed, and has them approved. Returns the change's id. */
export async function change(
  harness: ProcessCluster,
  name: ProgramName,
  values: Values,
  options: readonly string[] = [],
): Promise<string> {
  const words = [
    'propose',
    '--as=alice',
    `--title=Set ${Object.keys(values).join(', ')}`,
    ...options,
  ]
  for (const [key, value] of Object.entries(values)) {
    if (key.endsWith('PASSWORD')) {
      const file = path.join(harness.directory, key)
      await writeFile(file, String(value))
      words.push(`--seal=${prefixOf(name)}${key}=${file}`)
    } else words.push(`--set=${prefixOf(name)}${key}=${JSON.stringify(value)}`)
  }
  return approve(harness, await run(harness, ...words))
}

async function setRule(harness: ProcessCluster, rule: Document): Promise<void> {
  const rules = [{ ...rule, id: 'live', paths: ['/live/**'] }]
  await harness.carry('Set the rule', { '/sys/policies/live': { format: 1, rules } })
}

async function readDocument(harness: ProcessCluster, at: string): Promise<Document> {
  const { content } = (await harness.client.get(at)).value
  if (content.kind !== 'value') throw new Error(`${at} is not set.`)
  return content.value as Document
}
