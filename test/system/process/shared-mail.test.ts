// @slow
/** Services under `exec`, the agent and the library come to share a mail server, and each of them keeps sending mail. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { openConfig } from '../../../src/client/library/index.js'
import { openHomes, wordsOf, type Started } from './homes.js'
import { curlMail, pythonShop, serveMail } from './mail-senders.js'

const skip =
  spawnSync('sh', ['-c', 'python3 -V && curl -V']).status !== 0 && 'needs python3 and curl'
const [nodeHost = '', mailHost = '', ...shopHosts] = loopbackHosts(4)
const first = 'kT9vq2LmX4wz8Rb1'
const second = 'Zp4hW7nQ1sd6Yc3e'
const names = ['shop', 'blog', 'search']
const homes = await openHomes(t)
const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)

const start = (who: string, line: string): Started =>
  homes.start(who, wordsOf(line.replace(/(?= -- )|$/, ' --dir c --yes --timeout 60s')))

async function textOf({ ended }: Started): Promise<string> {
  const { code, text } = await ended
  if (code !== 0) throw new Error(text)
  return text
}

async function approve(proposing: Started): Promise<string> {
  const text = await textOf(proposing)
  const id = /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? text
  for (const who of ['bob', 'carol']) await textOf(start('team', `approve ${id} --as ${who}`))
  return text
}

const carry = (line: string): Promise<string> => approve(start('team', `${line} --as alice`))

async function join(name: string, more = ''): Promise<string> {
  const invite = start('team', `invite ${name} --reads /prod/${name}/ ${more} --as alice`)
  const joining = start(name, `join ${await invite.says(/join (cs1\S+)\s/)}`)
  const text = await approve(invite)
  await textOf(joining)
  return text
}

async function until(holds: () => Promise<boolean> | boolean): Promise<void> {
  while (!(await holds())) await delay(100)
}

const isReady = (host: string): Promise<boolean> =>
  fetch(`http://${host}:7400/`).then(
    ({ ok }) => ok,
    () => false,
  )

const shell = (line: string, variables = {}): Promise<unknown> =>
  promisify(execFile)('sh', ['-c', line], { env: { PATH: process.env['PATH'], ...variables } })

/** Starts the three services. Each function makes one request. */
async function startServices(): Promise<{
  readonly requests: Map<string, () => Promise<unknown>>
  readonly agent: Started
}> {
  writeFileSync(at('shop', 'shop.py'), pythonShop)
  for (const host of shopHosts) {
    start(
      'shop',
      `exec --health http://${host}:8080/ --ready ${host}:7400 -- python3 shop.py ${host}`,
    )
    await until(() => isReady(host))
  }
  writeFileSync(
    at('blog', 'plan.yaml'),
    '{service: blog, files: [{from: [/prod/blog/, /prod/shared/], to: blog.env}]}',
  )
  const agent = start('blog', 'agent plan.yaml')
  await until(() => existsSync(at('blog', 'blog.env')))
  const config = await openConfig({
    cluster: at('search', 'c'),
    service: 'search',
    prefix: ['/prod/search/', '/prod/shared/'],
    identity: readFileSync(at('search', 'c/sealed/search.identity'), 'utf8'),
    report: { keyFile: at('search', 'c/people/search.key.pem') },
    startWithinMs: 60_000,
  })
  t.teardown(() => config.close())
  async function shop(): Promise<void> {
    let answers = 0
    for (const host of shopHosts)
      if ((await isReady(host)) && (await fetch(`http://${host}:8080/`, { method: 'POST' })).ok)
        answers += 1
    if (answers === 0) throw new Error('no replica of shop is ready')
  }
  const blog = () => shell(`. "$FILE"; ${curlMail}`, { FILE: at('blog', 'blog.env') })
  const search = async () =>
    shell(curlMail, {
      ...Object.fromEntries(config.list()),
      MAIL_PASSWORD: await config.secret('MAIL_PASSWORD'),
    })
  return { agent, requests: new Map(Object.entries({ shop, blog, search })) }
}

await t.test(
  'no request fails through a move, a rotation, a new service and a retirement',
  { skip },
  async (t) => {
    const mail = await serveMail(t, mailHost)
    const mailUnder = (name: string): string =>
      `--set /prod/${name}/MAIL_HOST=${mailHost} --seal /prod/${name}/MAIL_PASSWORD=password`
    const offer = (password: string): void => {
      mail.passwords.add(password)
      writeFileSync(at('team', 'password'), password)
    }
    offer(first)
    await textOf(start('team', `init --example --node node-1=${nodeHost}`))
    homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
    for (const name of names) {
      await join(name)
      await carry(`propose --title Settings --set /prod/${name}/SENDER=${name} ${mailUnder(name)}`)
      await carry(`invite ${name} --reads /prod/shared/`)
    }
    const { requests, agent } = await startServices()
    t.teardown(() => requests.clear())
    const failures: string[] = []
    let sent = 0
    const load = until(async () => {
      for (const request of requests.values())
        await request().then(
          () => (sent += 1),
          (thrown: unknown) => failures.push(String(thrown)),
        )
      return requests.size === 0
    })

    const deletions = names.map(
      (name) => `--delete /prod/${name}/MAIL_HOST --delete /prod/${name}/MAIL_PASSWORD`,
    )
    t.notMatch(
      await carry(`propose --title Share ${mailUnder('shared')} ${deletions.join(' ')}`),
      /not start/,
    )

    offer(second)
    const rotation = await carry(
      'propose --title Rotate --seal /prod/shared/MAIL_PASSWORD=password',
    )
    for (const name of names) t.match(rotation, name)
    await until(() =>
      [...shopHosts, 'blog', 'search'].every((one) => mail.logins.get(one) === second),
    )
    mail.passwords.delete(first)

    t.match(await join('till', '--reads /prod/shared/'), /MAIL_PASSWORD.*sealed reseal/s)
    await carry(`sealed reseal --for till --identity ${at('shop', 'c/sealed/shop.identity')}`)
    await carry('propose --title Settings --set /prod/till/SENDER=till')
    writeFileSync(at('till', 'send.sh'), curlMail)
    await textOf(start('till', 'exec --once -- sh send.sh'))
    t.equal(mail.logins.get('till'), second)

    requests.delete('blog')
    await agent.kill('SIGTERM')
    t.match(await carry('services retire blog'), '/prod/shared/MAIL_PASSWORD')
    await t.rejects(textOf(start('team', 'get /prod/blog/SENDER')), /UNKNOWN_PATH/)
    mail.logins.clear()
    await until(() => [...shopHosts, 'search'].every((one) => mail.logins.has(one)))
    requests.clear()
    await load
    t.strictSame(failures, [], `${sent} requests were answered`)
  },
)
