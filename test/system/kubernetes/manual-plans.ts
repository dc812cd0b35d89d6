/** Runs the agent with a plan from docs/guides/releases.md. Only the namespace and the programs' environment are the test's. */
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Test } from 'tap'
import { parse } from 'yaml'
import { findProgram } from '../../../cluster/testing/harness/kubernetes-api.js'
import type { EngineName } from '../../../src/daemons/file-agent/index.js'
import { at } from '../../../src/daemons/kubernetes/apply/objects.js'
import type { Platform } from './team.js'

export interface ManualPlan {
  release: { kubectl: string[]; engine?: string; repeat?: string }
  reload: string[]
  timeout?: string
}

const blocks = (await readFile('docs/guides/releases.md', 'utf8')).split(/^```\w*\n/m)

/** Returns the start of a command line in which the manual's context is the test's API server. */
async function environmentOf({ api, isolated }: Platform): Promise<readonly string[]> {
  const kubeconfig = path.join(api.directory, 'prod-eu.json')
  await writeFile(
    kubeconfig,
    (await readFile(api.kubeconfig, 'utf8')).replaceAll('throw-away', 'prod-eu'),
    { mode: 0o600 },
  )
  const programs = `${path.dirname(findProgram('helm'))}:${process.env['PATH'] ?? ''}`
  return [...isolated, `PATH=${programs}`, `KUBECONFIG=${kubeconfig}`]
}

export type Shop = Awaited<ReturnType<typeof openShop>>

export async function openShop(
  platform: Platform,
  t: Test,
  engine: EngineName,
  namespace: string,
  edit?: (plan: ManualPlan) => void,
) {
  const { api, agentIn, team } = platform
  const environment = await environmentOf(platform)
  const shop = await team(t, namespace)
  const { folder, read } = shop
  const text = blocks.find((one) => one.includes(`  engine: ${engine}\n`)) ?? ''
  const plan = parse(text.replace(/(-n|--namespace), shop/g, `$1, ${namespace}`)) as ManualPlan
  edit?.(plan)
  const {
    release: { kubectl, ...release },
    reload,
    ...more
  } = plan
  const type = async (...words: string[]): Promise<string> =>
    (await shop.run(...environment, ...words)).stdout
  if (engine !== 'helm') {
    await type('git', 'init', '--bare', '--initial-branch=main', 'origin')
    await type('git', 'clone', 'origin', 'clone')
    await mkdir(path.join(folder, 'clone/shop-eu'))
    await copyFile('cluster/kubernetes/push-release.sh', path.join(folder, 'push-release.sh'))
  }
  const uid = async (): Promise<unknown> => at(await read('jobs/migrate'), 'metadata', 'uid')
  return {
    ...shop,
    ...agentIn(
      folder,
      [...environment, ...kubectl],
      { ...more, reload: [...environment, ...reload] },
      release,
    ),
    api,
    namespace,
    type,
    uid,
    /** Waits for another run of the migration, and returns its uid. */
    nextRun: async (last?: unknown): Promise<unknown> => {
      await api.until('another run', async () => ![undefined, last].includes(await uid()))
      return uid()
    },
    version: async () => at(await read('configmaps/settings'), 'data', 'version'),
    /** Runs the command that a message advises. */
    follow: (message = '') =>
      type(...(/`(kubectl [^`]+)`/.exec(message)?.[1] ?? 'false').split(/\s+/)),
  }
}
