// @slow
/** What the views say when nginx or HAProxy takes the signal to reload, and keeps its old settings. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { run } from '../../cli/terminal.js'
import { startProgram } from '../../support/started-program.js'

t.setTimeout(300_000)
const cwd = t.testdir()
const [host = ''] = loopbackHosts(1)
const variables = { PATH: `${process.env['PATH'] ?? ''}:/usr/sbin` }
const read = (name: string): string => readFileSync(path.join(cwd, name), 'utf8')
const start = (t: Test, line: string) => startProgram(t, line.split(' '), { cwd, variables })

function write(name: string, text: string): void {
  writeFileSync(path.join(cwd, name), text)
}

async function countersign(line: string) {
  const ran = await run([...line.split(' '), '--timeout=2m'], { workingDirectory: cwd })
  if (ran.exit !== 0) throw new Error(ran.stdout + ran.stderr)
  return ran
}

async function change(edits: string): Promise<string> {
  const { json } = await countersign(`propose ${edits} --title=Set --as=alice --yes --json`)
  const id = String(json.result['changeId'])
  for (const who of ['bob', 'carol']) await countersign(`approve ${id} --as=${who} --yes`)
  return id
}

async function reported(id: string, text: string): Promise<void> {
  while (!(await countersign(`show ${id} --as=alice`)).stdout.includes(text)) await delay(100)
}

async function serves(text: string): Promise<void> {
  const ask = async (): Promise<string> =>
    (await fetch(`http://${host}:8080/`, { headers: { connection: 'close' } })).text()
  while ((await ask().catch(() => '')) !== text) await delay(50)
}

await countersign(`init --example --node=node-1=${host}`)
await start(t, 'node').printed('"msg":"serving"')

const servers = [
  {
    name: 'nginx',
    options: '-e stderr -p . -c nginx.conf',
    check: '-t',
    signal: 'HUP',
    template: `daemon off; pid nginx.pid; events {}
http {
  access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
  server { listen ${host}:8080; listen ${host}:{{ /prod/nginx/port }}; return 200 {{ /prod/nginx/text }}; }
  server { listen ${host}:8081; return 200 {{ stamp }}; }
}`,
  },
  {
    name: 'haproxy',
    options: '-W -f haproxy.conf',
    check: '-c',
    signal: 'USR2',
    template: `global
  maxconn 16
frontend web
  mode http
  timeout client 5s
  bind ${host}:8080,${host}:{{ /prod/haproxy/port }}
  http-request return content-type text/plain string {{ /prod/haproxy/text }}
frontend stamp
  mode http
  timeout client 5s
  bind ${host}:8081
  http-request return content-type text/plain string {{ stamp }}
`,
  },
]

for (const { name, options, check, signal, template } of servers) {
  const isMissing = spawnSync(name, ['-v'], { env: variables }).status !== 0
  const how = { skip: isMissing && `needs ${name} (apt-get install ${name})`, timeout: 140_000 }
  await t.test(`a change is applied only if ${name} is known to have loaded it`, how, async (t) => {
    const plan = {
      service: name,
      files: [{ template: `${name}.template`, to: `${name}.conf` }],
      health: `http://${host}:8080/`,
      check: { name, run: [name, check, ...options.split(' ')] },
      timeout: '8s',
    }
    write(`${name}.template`, template)
    write(`${name}.json`, JSON.stringify(plan))
    const set = `--set=/prod/${name}`
    const first = await change(`${set}/port=8082 ${set}/text=one`)
    await start(t, `agent ${name}.json --once --no-reload`).ended
    const server = spawn(name, options.split(' '), { cwd, env: variables, stdio: 'ignore' })
    const ended = once(server, 'exit')
    t.teardown(async () => {
      server.kill()
      await ended
    })
    await serves('one')

    async function withAgent(fields: object, act: () => Promise<void>): Promise<void> {
      const reload = ['sh', '-c', `kill -${signal} ${String(server.pid)}`]
      write(`${name}.json`, JSON.stringify({ ...plan, reload, ...fields }))
      const agent = start(t, `agent ${name}.json --as=alice`)
      // A start does not change the stamp.
      await agent.printed('up to date')
      await act()
      agent.child.kill()
      t.equal(await agent.ended, 0)
    }

    let second = ''
    await withAgent({}, async () => {
      await reported(first, 'applied by 1 of 1')
      second = await change(`${set}/text=two`)
      const { stderr } = await countersign(`show ${second} --as=alice --wait=1m`)
      t.match(stderr, 'is written: files written on 1 of 1')
      const { json } = await countersign(`show ${second} --as=alice --json`)
      t.match(json.result['adoption'], { applied: 1, written: 1, isComplete: true })
      t.match((await countersign('services --as=alice')).stdout, 'files are written, but')
    })
    await withAgent({}, () => reported(second, 'files written on 1 of 1'))

    await withAgent({ loaded: `http://${host}:8081/` }, async () => {
      await reported(second, 'applied by 1 of 1')
      const good = read(`${name}.conf`)
      // The node has this port, which no validator notices.
      const bad = await change(`${set}/port=7300`)
      await reported(bad, `${name} refused: "the reload command was not confirmed`)
      t.equal(read(`${name}.conf`), good)
      await reported(await change(`${set}/port=8083 ${set}/text=three`), 'applied by 1 of 1')
      await serves('three')
    })
  })
}
