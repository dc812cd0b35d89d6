/** Runs `countersign agent` with a plan for a release, against a cluster that a test scripts. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { decodeReport, type ReplicaReport } from '../../../../src/core/approval/index.js'
import { objectKeyOf, objectNameOf, releasePath } from '../../../../src/domain/kubernetes/index.js'
import type { CountersignClient, WatchEvent } from '../../../../src/client/api/index.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import type { EntryView } from '../../../../src/domain/queries/views.js'
import { loneMachine } from '../../../cli/lone-machine.js'
import { run } from '../../../cli/terminal.js'

export const target = 'prod/shop'

export function objectOf(kind: string, name: string, metadata = {}, more = {}): JsonObject {
  const [bare = '', ...group] = kind.split('.')
  const apiVersion = group.length === 0 ? 'v1' : `${group.join('.')}/v1`
  return { apiVersion, kind: bare, metadata: { name, ...metadata }, ...more }
}

export function releaseOf(...objects: readonly JsonObject[]): Json {
  const entries = objects.map((object) => {
    const name = objectNameOf(object)
    return [name === null ? '' : objectKeyOf(name), object] as const
  })
  return { format: 1, target, objects: Object.fromEntries(entries) }
}

/** Null stands for no release. */
const contentOf = (value: Json) => (value === null ? { kind: 'deleted' } : { kind: 'value', value })

export function batchOf(revision: number, value: Json): WatchEvent {
  const written = [{ path: releasePath(target), content: contentOf(value) }]
  return { kind: 'batch', revision, written, more: false } as unknown as WatchEvent
}

export function listing(revision: number, value: Json): Pick<CountersignClient, 'list'> {
  const entry = { path: releasePath(target), content: contentOf(value) } as EntryView
  return { list: () => Promise.resolve({ value: value === null ? [] : [entry], revision }) }
}

/** Creates a cluster folder in `home`. The result prepares one agent, whose plan and memory are in `folder`. */
export async function releaseAgents(home: string) {
  await run(['init', '--example', '--dir', 'c'], { workingDirectory: home })
  const lone = await loneMachine(path.join(home, 'c'))
  return (folder: string, kubectl: readonly string[], more: object = {}, engine: object = {}) => {
    const reports: ReplicaReport[] = []
    let heard = (): void => undefined
    const report: CountersignClient['report'] = (sent) => {
      const decoded = 'envelope' in sent ? decodeReport(sent.envelope) : null
      if (decoded !== null && decoded.kind !== 'refused') reports.push(...decoded.body.units)
      heard()
      return Promise.resolve()
    }
    async function agent(
      client: Partial<CountersignClient>,
      words: readonly string[],
      wait = '10m',
    ) {
      const plan = path.join(folder, 'plan.json')
      const release = { target, kubectl, wait, ...engine }
      await writeFile(
        plan,
        JSON.stringify({ service: 'shop-eu', timeout: '10m', release, ...more }),
      )
      return run(['agent', plan, '--dir', path.join(home, 'c'), '--as', 'alice', ...words], {
        workingDirectory: folder,
        client: { ...lone, report, ...client },
      })
    }
    let revision = 100
    return {
      reports,
      agent,
      /** Applies the value at the next revision. */
      once: (value: Json, wait?: string) => agent(listing(++revision, value), ['--once'], wait),
      reported: async (isIt: (last: ReplicaReport) => boolean): Promise<void> => {
        // The agent's heartbeats do not keep a process alive, and a scripted watch has no connection that would.
        const alive = setInterval(() => undefined, 60_000)
        while (!reports.slice(-1).some(isIt))
          await new Promise<void>((resolve) => (heard = resolve))
        clearInterval(alive)
      },
    }
  }
}
