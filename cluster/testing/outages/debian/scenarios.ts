/** What is replayed on Debian's programs: harmful changes, and harmless changes during an accident. */
import { setTimeout as delay } from 'node:timers/promises'
import { passwords } from './database.js'
import { port } from './programs.js'
import { askRedis } from './requests.js'
import type { Service, Site } from './site.js'

export interface Scenario extends Service {
  readonly name: string
  readonly what: string
  readonly play: (site: Site) => Promise<void>
}

/** The time from the end of a rollout to the accident that follows it. */
const calmMs = 20_000
const databaseDownMs = 20_000

async function rotatePassword(site: Site, ...options: readonly string[]): Promise<void> {
  await site.rollOut({ DB_PASSWORD: passwords.new }, ...options)
  await site.endOfRollout()
  if (await site.isRolledBack())
    throw new Error('The new password was rolled back before the accident.')
  await site.database.retireOldPassword()
  await delay(calmMs)
}

function interruptDatabase(site: Site): Promise<void> {
  return site.excusing(async () => {
    site.database.stop()
    await delay(databaseDownMs)
    site.database.start()
  })
}

export const harmfulChanges: readonly Scenario[] = [
  {
    name: 'wrong-password',
    program: 'gunicorn',
    what: 'a mistyped password crashes each start',
    play: (site) => site.rollOut({ DB_PASSWORD: 'secnod-password' }),
  },
  {
    name: 'no-workers',
    program: 'gunicorn',
    what: 'without workers, it accepts requests and never answers',
    play: (site) => site.rollOut({ WEB_CONCURRENCY: 0 }),
  },
  {
    name: 'small-memory',
    program: 'redis',
    what: 'a memory limit suits the first replica, and the others have more data',
    async play(site) {
      await site.rollOut({ MAXMEMORY: '4mb' })
      // The nodes choose the first replica, so the others can only be filled now.
      const first = await site.firstChanged()
      for (const host of site.hosts.filter((one) => one !== first)) {
        const { kind, text } = await askRedis(host.address, port, ['SETRANGE sessions 8000000 x'])
        if (kind !== 'good') throw new Error(`Redis was not filled: ${text}`)
      }
    },
  },
  {
    name: 'bad-timeout',
    program: 'haproxy',
    what: 'a timeout is invalid, and the reload by signal reports no error',
    play: (site) => site.rollOut({ TIMEOUT: 'thirty' }),
  },
  {
    name: 'wrong-port',
    program: 'haproxy',
    what: 'a valid file names the wrong port of the backend',
    play: (site) => site.rollOut({ BACKEND_PORT: port + 1 }),
  },
  {
    name: 'taken-port',
    program: 'nginx',
    what: 'a port is in use, which shows only when one replica restarts after the rollout',
    async play(site) {
      await site.rollOut({ ALSO_LISTEN: `${site.backend}:${port}` })
      await site.endOfRollout()
      await delay(calmMs)
      site.hosts[0]?.restartProgram()
    },
  },
  {
    name: 'short-interval',
    program: 'prometheus',
    what: 'the scrape interval is shorter than its timeout',
    play: (site) => site.rollOut({ SCRAPE_INTERVAL: '5s' }),
  },
]

export const accidents: readonly Scenario[] = [
  {
    name: 'lost-first-host',
    program: 'haproxy',
    what: 'the only host of the first stage loses power',
    async play(site) {
      await site.rollOut()
      const first = await site.firstChanged()
      await delay(5000)
      first.losePower()
    },
  },
  {
    name: 'lost-rack',
    program: 'nginx',
    what: 'two hosts lose power just after the rollout',
    async play(site) {
      await site.rollOut()
      await site.endOfRollout()
      await delay(5000)
      for (const host of site.hosts.slice(2)) host.losePower()
    },
  },
  {
    name: 'database-down',
    program: 'gunicorn',
    what: 'the database is down for 20 s in the first stage',
    async play(site) {
      await site.rollOut()
      await site.firstChanged()
      await delay(5000)
      await interruptDatabase(site)
    },
  },
  {
    name: 'database-full',
    program: 'gunicorn',
    what: 'in the first stage, the database stops taking new connections for good',
    async play(site) {
      await site.rollOut()
      await site.firstChanged()
      await site.database.refuseConnections()
      // Nothing shows until the next replica restarts.
      await site.within(60_000, () => site.hosts.some((host) => !host.isServing))
    },
  },
  {
    name: 'slow-restart',
    program: 'gunicorn',
    what: 'in the last stage, one host needs 40 s for a start',
    async play(site) {
      await site.rollOut()
      const first = await site.firstChanged()
      await site.hosts.find((host) => host !== first)?.slowDown(40)
      await site.endOfRollout()
    },
  },
  {
    name: 'moved-database',
    program: 'gunicorn',
    hasManagedDatabase: true,
    what: 'after the rollout, another change moves the database to a new port for up to 45 s',
    async play(site) {
      await site.rollOut()
      await site.endOfRollout()
      await delay(calmMs)
      await site.excusing(async () => {
        const move = await site.changeDatabase({ PORT: port + 1 })
        await site.within(45_000, () => site.isRolledBack(move))
        await site.rollBackByHand(move)
        await site.within(15_000, () => site.isLive(move, 1))
      })
    },
  },
  {
    name: 'rotation-lost-host',
    program: 'gunicorn',
    what: 'the old password is retired, and a host loses power',
    async play(site) {
      await rotatePassword(site)
      site.hosts[0]?.losePower()
    },
  },
  {
    name: 'rotation-database-down',
    program: 'gunicorn',
    what: 'the old password is retired, and the database is down for 20 s',
    async play(site) {
      await rotatePassword(site)
      await interruptDatabase(site)
    },
  },
  {
    name: 'rotation-undone',
    program: 'gunicorn',
    what: 'the old password is retired, and a person rolls back by mistake',
    async play(site) {
      await rotatePassword(site, '--rollback=inverse')
      await site.rollBackByHand()
    },
  },
  {
    name: 'rotation-one-way',
    program: 'gunicorn',
    what: 'after a rotation with `--rollback none`, a host loses power and a person tries to roll back',
    async play(site) {
      await rotatePassword(site, '--rollback=none')
      site.hosts[0]?.losePower()
      await delay(10_000)
      await site.rollBackByHand()
    },
  },
]
