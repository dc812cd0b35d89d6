/** All that one replay runs: a cluster, four hosts of one service, and the server that they call. */
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ProcessCluster } from '../../harness/process-cluster.js'
import { Database, passwords } from './database.js'
import { Host, labels } from './host.js'
import { allowFirstValues, change, describeCall, invite, requireStages } from './operators.js'
import { prefixOf, programs, type ProgramName, type Values } from './programs.js'

export const hostCount = 4
/** Only a broken run reaches this limit, even on a busy machine. */
const patienceMs = 240_000
/** After an accident, a replica gets this long to connect or start again. */
const recoveryMs = 5000

export interface Service {
  readonly program: ProgramName
  /** gunicorn's database is a service of the cluster too, with one replica. */
  readonly hasManagedDatabase?: true
}

export class Site {
  readonly hosts: readonly Host[]
  readonly database: Database
  /** The address of the web server behind the proxies. */
  readonly backend: string
  readonly #harness: ProcessCluster
  readonly #service: Service
  readonly #managedDatabase: Host
  /** The change that the replay is about. */
  changeId = ''
  /** What a person's `rollback` of that change has led to. */
  byHand: 'done' | 'refused' | undefined

  constructor(harness: ProcessCluster, service: Service, backend: string) {
    const { program } = service
    this.#harness = harness
    this.#service = service
    this.backend = backend
    this.hosts = Array.from(
      { length: hostCount },
      (_, n) => new Host(program, this.#folderOf(`${program}-${n + 1}`)),
    )
    this.database = new Database(this.#folderOf('.'))
    this.#managedDatabase = new Host('redis', this.#folderOf('database-1'))
  }

  async start(): Promise<void> {
    await allowFirstValues(this.#harness)
    const { program, hasManagedDatabase } = this.#service
    if (hasManagedDatabase) {
      await this.#startService('redis', [this.#managedDatabase], this.backend)
      await this.#startService(program, this.hosts, this.#managedDatabase.address)
      await describeCall(this.#harness, program, 'redis')
    } else if (program === 'gunicorn') {
      this.database.start()
      await this.#startService(program, this.hosts, this.database.address, {
        DB_PASSWORD: passwords.old,
      })
    } else await this.#startService(program, this.hosts, this.backend)
    await requireStages(this.#harness)
  }

  stop(): void {
    for (const part of [...this.hosts, this.#managedDatabase, this.database]) part.stop()
  }

  /** Begins the rollout of a new `LABEL` and of these values. `options` are for `propose`. */
  async rollOut(values: Values = {}, ...options: readonly string[]): Promise<void> {
    this.changeId = await change(
      this.#harness,
      this.#service.program,
      { ...values, LABEL: labels.after },
      options,
    )
  }

  changeDatabase(values: Values): Promise<string> {
    return change(this.#harness, 'redis', values)
  }

  /** Waits until a host serves the change, and returns that host. */
  async firstChanged(): Promise<Host> {
    let first: Host | undefined
    await this.until('the first stage', () =>
      Boolean((first = this.hosts.find((host) => host.servesChange))),
    )
    return first as Host
  }

  /** Waits as `show --wait` does. */
  async endOfRollout(): Promise<void> {
    await this.until('the rollout to end', async () => (await this.isRolledBack()) || this.isLive())
  }

  /** Requests that fail during this accident are not counted as harm. */
  async excusing(accident: () => Promise<void>): Promise<void> {
    for (const { downtime } of this.hosts) downtime.excusedUntilMs = Infinity
    await accident()
    for (const { downtime } of this.hosts) downtime.excusedUntilMs = performance.now() + recoveryMs
  }

  async rollBackByHand(changeId = this.changeId): Promise<void> {
    if (await this.isRolledBack(changeId)) return
    const { ok } = await this.#harness.countersign('rollback', changeId, '--as=bob', '--timeout=2m')
    if (changeId === this.changeId) this.byHand = ok ? 'done' : 'refused'
  }

  async isRolledBack(changeId = this.changeId): Promise<boolean> {
    const { value } = await this.#harness.client.getChange(changeId, { deadlineMs: patienceMs })
    return value.state === 'ROLLED_BACK'
  }

  /** After a rollback this is about the restored values. */
  async isLive(changeId = this.changeId, count = hostCount): Promise<boolean> {
    const { value } = await this.#harness.client.adoption(
      { changeIds: [changeId] },
      { deadlineMs: patienceMs },
    )
    return value.some(({ isComplete, units }) => isComplete && units >= count)
  }

  /** Waits for the condition, and returns false if the time is up first. */
  async within(ms: number, holds: () => boolean | Promise<boolean>): Promise<boolean> {
    const endMs = performance.now() + ms
    while (performance.now() < endMs) {
      if (await holds()) return true
      await delay(250)
    }
    return false
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    if (!(await this.within(patienceMs, holds))) throw new Error(`Waited too long for ${what}.`)
  }

  async #startService(
    name: ProgramName,
    hosts: readonly Host[],
    server: string,
    secrets: Values = {},
  ): Promise<void> {
    const joined = this.#folderOf(name)
    await invite(this.#harness, name, prefixOf(name), joined)
    const id = await change(this.#harness, name, {
      ...programs[name].firstValues(server),
      ...secrets,
      LABEL: labels.before,
    })
    for (const host of hosts) await host.start(joined)
    await this.until(
      `${name} to start`,
      () => hosts.every((host) => host.isServing) && this.isLive(id, hosts.length),
    )
  }

  /** The cluster removes these folders with its own. */
  #folderOf(name: string): string {
    return path.join(this.#harness.directory, '..', name)
  }
}
