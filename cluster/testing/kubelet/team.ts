/** What a team does at the machine's terminal: it follows the manual, applies the shipped manifests, and approves changes. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import type { Narrator } from '../harness/narrator.js'
import { repository } from './images.js'
import type { Machine } from './machine.js'

export const services = ['shop', 'web'] as const
export type Service = (typeof services)[number]

export const askService = '/usr/local/lib/ask-service.mjs'

export interface Pod {
  readonly name: string
  readonly address: string
  readonly isReady: boolean
  readonly restarts: number
}

interface PodObject {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string }
  readonly status: {
    readonly podIP?: string
    readonly conditions?: readonly { readonly type: string; readonly status: string }[]
    readonly initContainerStatuses?: readonly { readonly restartCount: number }[]
    readonly containerStatuses?: readonly { readonly restartCount: number }[]
  }
}

/** Returns the first block of commands on a page of the manual that has these words, with the names of the test's images. */
export function commandsOf(page: string, words: string): string {
  const whole = readFileSync(path.join(repository, 'docs', `${page}.md`), 'utf8')
  const blocks = [...whole.matchAll(/^```sh\n([^]*?)^```/gm)].map(([, block = '']) => block)
  const found = blocks.find((block) => block.includes(words))
  if (found === undefined) throw new Error(`docs/${page}.md has no commands with "${words}".`)
  return found.replace(/REGISTRY\/(\w+)\S*/g, '$1:test')
}

export class Team {
  readonly machine: Machine
  readonly narrator: Narrator

  constructor(machine: Machine, narrator: Narrator) {
    this.machine = machine
    this.narrator = narrator
  }

  /**
   * Puts the shipped manifests where the manual's commands look for them. Two things differ: the name of the image, and
   * the requests for processor time, which together exceed a small machine.
   */
  async copyManifests(): Promise<void> {
    const folder = 'cluster/kubernetes'
    await this.machine.run(`mkdir -p ${folder}`)
    for (const name of readdirSync(path.join(repository, folder))) {
      const manifest = readFileSync(path.join(repository, folder, name), 'utf8')
        .replace(/image: countersign$/gm, '$&:test')
        .replace(/(?<=requests: \{ cpu: )\d+m/g, '10m')
      this.machine.write(`${folder}/${name}`, manifest)
    }
    await this.machine.run(`cp ${folder}/{exec,agent,edge}.yaml .`)
  }

  async applyService(service: Service): Promise<void> {
    const commands = commandsOf('guides/kubernetes-services', '< exec.yaml')
    const ofWeb = commands.replace('shop', 'web').replace('exec.yaml', 'agent.yaml')
    await this.machine.run(service === 'shop' ? commands : ofWeb)
  }

  countersign(line: string): Promise<string> {
    return this.machine.run(`countersign ${line} --dir .countersign --yes --timeout 2m`)
  }

  /** Proposes the edits, has them approved, and returns the change's id. */
  async change(edits: string): Promise<string> {
    const id = idIn(await this.countersign(`propose ${edits} --title Edit --as alice`))
    await this.approve(id)
    return id
  }

  async approve(id: string): Promise<void> {
    for (const who of ['bob', 'carol']) await this.countersign(`approve ${id} --as ${who}`)
  }

  /** Invites a reader, which joins with a folder of its own. */
  async invite(invitation: string, folder: string): Promise<void> {
    const log = `${folder}.invitation`
    this.machine.write(log, '')
    const said = async (pattern: RegExp): Promise<string> => {
      const find = (): string => pattern.exec(readFileSync(this.machine.at(log), 'utf8'))?.[1] ?? ''
      await this.machine.until(`${String(pattern)} from invite`, () => find() !== '')
      return find()
    }
    await Promise.all([
      this.machine.run(
        `countersign invite ${invitation} --as alice --yes >${log} 2>&1 || { cat ${log}; false; }`,
      ),
      said(/ (join cs1.*)\n/).then((join) =>
        this.machine.run(`countersign ${join} --dir ${folder} --yes`),
      ),
      said(openChange).then((id) => this.approve(id)),
    ])
  }

  /** Returns the pods of a workload that are not being deleted. */
  async pods(name: string, namespace = 'store'): Promise<readonly Pod[]> {
    const list = await this.machine.run(
      `kubectl get pods -n ${namespace} -l app.kubernetes.io/name=${name} -o json`,
    )
    return (JSON.parse(list) as { readonly items: readonly PodObject[] }).items
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata, status }) => ({
        name: metadata.name,
        address: status.podIP ?? '',
        isReady: (status.conditions ?? []).some(
          (one) => one.type === 'Ready' && one.status === 'True',
        ),
        restarts: [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
          .map(({ restartCount }) => restartCount)
          .reduce((sum, count) => sum + count, 0),
      }))
  }

  /** Returns what each pod of the service shows of its settings: the answer of shop, or whether web takes 2,000 bytes. */
  async settingsOf(service: Service): Promise<readonly string[]> {
    const upload = service === 'web' ? `--post-data ${'x'.repeat(2000)}` : ''
    const settings: string[] = []
    for (const { address } of await this.pods(service)) {
      const { code, stdout, stderr } = await this.machine.attempt(
        `/countersign/libexec/busybox wget -q -O - ${upload} http://${address}:8080/health`,
      )
      if (code === 0) settings.push(service === 'web' ? 'large uploads' : stdout.trim())
      else settings.push(/\b413\b/.test(stderr) ? 'small uploads' : stderr.trim())
    }
    return settings
  }

  /** Waits until the service has three ready pods, all with these settings. */
  async expectSettings(service: Service, wanted: string): Promise<void> {
    await this.machine.until(`three pods of ${service} with "${wanted}"`, async () => {
      const ready = (await this.pods(service)).filter(({ isReady }) => isReady)
      if (ready.length !== 3) return false
      return (await this.settingsOf(service)).join() === [wanted, wanted, wanted].join()
    })
    this.narrator.reached(service, `has three ready pods with "${wanted}"`)
  }

  /** Sends requests to both Services while `act` runs, and expects that each is answered. */
  async withoutLoss(act: () => Promise<void>): Promise<void> {
    const callers = []
    for (const service of services) {
      const address = await this.machine.run(
        `kubectl get service -n store ${service} -o jsonpath={.spec.clusterIP}`,
      )
      const url = `http://${address}:8080/health`
      await this.machine.untilSucceeds(url, `/countersign/libexec/busybox wget -q -O - ${url}`)
      const child = this.machine.spawn(`exec node ${askService} ${url} 2>&1`)
      callers.push({ service, child, output: text(child.stdout) })
    }
    await act()
    for (const { service, child, output } of callers) {
      child.stdin.end()
      const lines = (await output).trim().split('\n')
      const lost = lines.filter((line) => line !== 'ok')
      const reasons = [...new Set(lost)].map((reason) => `; ${reason}`).join('')
      const what = `lost ${lost.length} of ${lines.length} requests${reasons}`
      this.narrator.expect(lost.length === 0, service, what)
    }
  }
}

const openChange = /\b([0-9a-f]{8})[0-9a-f]* +OPEN/

function idIn(output: string): string {
  const id = openChange.exec(output)?.[1]
  if (id === undefined) throw new Error(`No change was opened: ${output}`)
  return id
}
