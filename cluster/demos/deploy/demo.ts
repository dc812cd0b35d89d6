/** What the scenes of `npm run deploy-demo` share. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { findProgram, type KubernetesApi } from '../../testing/harness/kubernetes-api.js'
import type { Narrator } from '../../testing/harness/narrator.js'
import { PipelineJob } from '../../testing/harness/pipeline-job.js'
import type { Outcome, ProcessCluster } from '../../testing/harness/process-cluster.js'
import { errorsOf } from '../incident/metrics.js'
import { manifestWith, namespace } from './shop.js'
import type { SshAgent } from './ssh-agent.js'

export interface Demo {
  readonly narrator: Narrator
  readonly harness: ProcessCluster
  readonly api: KubernetesApi
  readonly sshAgent: SshAgent
  /** The pipeline's workspace. */
  readonly folder: string
  /** Registers a part to be stopped when the demo ends, and returns it. */
  readonly started: <T>(part: T, stop: (part: T) => Promise<unknown>) => T
}

export const target = 'prod/shop'
export const sshKey = 'carol@laptop'
export const withSshKey = ['--as', 'carol', '--key', `ssh:${sshKey}`]

export const admissionPolicy = {
  '/admission/default': {
    format: 1,
    namespaces: { [namespace]: target },
    releases: { namespaces: [namespace] },
  },
}

export const watchPolicy = {
  '/sys/signals/shop-errors': {
    name: 'shop-errors',
    unit: '1/s',
    direction: 'up',
    critical: 'no',
    interval: '1s',
    sources: [{ id: 'metrics', kind: 'prometheus', query: errorsOf('shop') }],
    threshold: { milli: 500, of: 2, samples: 3 },
  },
  '/sys/policies/shop': {
    format: 1,
    rules: [
      {
        id: 'shop',
        paths: [`/deployments/${target}/**`],
        bake: { for: '1h', overlap: 'allow', watch: ['shop-errors'] },
        rollback: {
          plan: 'inverse',
          by: [
            { count: 1, group: 'operators' },
            { count: 2, group: 'detectors' },
          ],
        },
      },
    ],
  },
}

/** Starts a command of Countersign that goes on in the background, and shows its lines after `name`. */
export function startJob(demo: Demo, name: string, words: readonly string[]): PipelineJob {
  const { narrator, harness, folder, started } = demo
  narrator.typed(`countersign ${words.join(' ')} &`.replaceAll(harness.directory, '.countersign'))
  const line = (text: string): void => {
    narrator.report(`${name} | ${text}`.trimEnd())
  }
  const job = PipelineJob.countersign([...words, '--dir', harness.directory], { cwd: folder, line })
  return started(job, (it) => it.cancel())
}

export interface Waiting {
  readonly job: PipelineJob
  readonly changeId: string
}

/** Has the pipeline propose the shop with this image of `web`. */
export async function startGate(demo: Demo, web: string): Promise<Waiting> {
  await writeFile(path.join(demo.folder, 'shop.yaml'), manifestWith(web))
  const words = ['gate', 'shop.yaml', '--manifest', '--for', target, '--as', 'pipeline']
  const job = startJob(demo, 'pipeline', [...words, '--wait', '5m'])
  return { job, changeId: await job.says(/Proposed change (\w{8})[^]*Ask them to run/) }
}

/** Returns the command that reaches the demo's API server, and reads nothing of the user's. */
export function kubectlCommand({ api }: Demo): readonly [string, ...string[]] {
  const cache = path.join(api.directory, 'kubectl-cache')
  const own = ['--kubeconfig', api.kubeconfig, '--cache-dir', cache]
  return [findProgram('kubectl'), ...own, '--namespace', namespace]
}

/** Expects the webhook to deny the command. A refusal for any other reason would prove nothing. */
export async function expectDenied(
  demo: Demo,
  words: readonly string[],
  what: string,
): Promise<void> {
  const { narrator, folder } = demo
  const [program, ...options] = kubectlCommand(demo)
  narrator.typed(
    `kubectl ${words.map((word) => (word.includes('"') ? `'${word}'` : word)).join(' ')}`,
  )
  const errors = await new Promise<string>((resolve) => {
    execFile(program, [...options, ...words], { cwd: folder, env: {} }, (error, _out, stderr) => {
      resolve(error === null ? '' : stderr)
    })
  })
  const reason = /admission webhook .*? denied the request: (.*)/.exec(errors)?.[1]
  narrator.expect(reason !== undefined, 'DENIED', what)
  narrator.report(reason ?? errors)
}

export function resultOf(outcome: Outcome): Readonly<Record<string, unknown>> {
  if (!outcome.ok) throw new Error(`${outcome.error.code}: ${outcome.error.message}`)
  return outcome.result
}
