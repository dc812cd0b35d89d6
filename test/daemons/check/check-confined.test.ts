// @slow
/** What the command of `agent --check` can reach, and what it gets in the place of secrets. */
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { once } from 'node:events'
import { spawnSync } from 'node:child_process'
import t from 'tap'
import { markFile } from '../../../src/daemons/file-marks.js'
import { checkedCluster } from '../../cli/checked-cluster.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'

const { at, cs, csWith, signed, propose, approve, checkOf } = await checkedCluster(t)
const withBubblewrap = { skip: skipWithoutBubblewrap }
await mkdir(at('outside'))
await cs('sealed', 'key', 'shop')
await approve(await propose('--set-file', '/sys/services/shop=shop.service.json'))
await writeFile(at('token'), 'open sesame')
await approve(await propose('--seal', '/prod/token=token', '--for', 'shop'))

/** The worst of validators: it runs every value other than the active one. */
const obeying = 'read -r value < shop.conf; [ "$value" = 1 ] || . ./shop.conf'

interface Options {
  readonly template?: string
  readonly identity?: string
  readonly copy?: readonly string[]
  readonly PATH?: string
  readonly more?: readonly string[]
}

async function check(script: string, value: string, options: Options = {}) {
  const {
    template = '{{ /prod/shop/a }}',
    identity,
    PATH = process.env['PATH'] ?? '',
    more = [],
  } = options
  const files = [{ template: 'template', to: 'live/shop.conf' }]
  const plan = {
    service: 'shop',
    identity,
    files,
    check: { name: 'lint', run: ['/bin/sh', '-c', script], copy: options.copy },
  }
  await writeFile(at('template'), `${template}\n`)
  await writeFile(at('plan.yaml'), JSON.stringify(plan))
  const id = await propose('--set', `/prod/shop/a=${value}`, ...more)
  const { stderr } = await csWith(
    { environment: { PATH } },
    'agent',
    'plan.yaml',
    '--as=linter',
    '--check',
    '--once',
  )
  const { outcome, text } = (await checkOf(id))?.results[0] ?? {}
  await signed('withdraw', id, '--as', 'alice')
  return { stderr, outcome, text }
}

await t.test(
  'a proposal writes nothing outside its folder, and reads no key',
  withBubblewrap,
  async (t) => {
    const { stderr } = await check(obeying, `touch ${at('outside/new')}`)
    t.notOk(existsSync(at('outside/new')))
    t.match(stderr, /only partly isolated.*trial: true/)
    t.notMatch(stderr, 'not isolated')
    for (const [file, outcome] of [
      ['c/people/linter.key.pem', 'fail'],
      ['c/ca.key.pem', 'fail'],
      ['shop.identity', 'fail'],
      ['c/cluster.json', 'pass'],
    ] as const) {
      // The write asks for a layer over the key's folder, which must not uncover it.
      const value = `touch ${at(file)}.new; grep -q . ${at(file)}`
      t.has(await check(obeying, value, { identity: 'shop.identity' }), { outcome }, file)
    }
  },
)

await t.test('a proposal reads no file of another service', withBubblewrap, async (t) => {
  await mkdir(at('common'))
  await writeFile(at('common/rates'), 'nineteen')
  await markFile(at('common/rates'), 'payroll')
  const value = `grep -qs nineteen common/rates ${at('common/rates')}`
  const withheld = await check(obeying, value, { copy: ['common'] })
  t.has(withheld, { outcome: 'fail' })
  t.match(JSON.stringify(withheld), 'ran without the files of other services')
  t.has(await check(obeying, value, { copy: ['common/rates'] }), { outcome: 'pass' })
})

const overlay = [
  '--ro-bind',
  '/',
  '/',
  '--overlay-src',
  at('outside'),
  '--tmp-overlay',
  at('outside'),
  'true',
]
const withOverlays = {
  skip:
    withBubblewrap.skip ||
    (spawnSync('bwrap', overlay).status !== 0 && 'bubblewrap has no overlays here'),
}

await t.test(
  'a change that names a new log file passes, and leaves none',
  withOverlays,
  async (t) => {
    t.has(await check(obeying, `echo up > ${at('outside/log')}`), { outcome: 'pass' })
    t.notOk(existsSync(at('outside/log')))
  },
)

await t.test('a confined command keeps the network', withBubblewrap, async (t) => {
  const server = createServer((_request, response) => response.end()).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  t.has(await check(obeying, `exec '${process.execPath}' -e 'fetch("${url}")'`), {
    outcome: 'pass',
  })
})

await t.test('a killed command signs nothing, and a crash fails', async (t) => {
  t.has(await check(obeying, 'kill -KILL $$'), { outcome: undefined })
  t.has(await check(obeying, 'kill -USR1 $$'), { text: 'sh ended with SIGUSR1.' })
})

await t.test(
  'a command that must write runs as it is, with a warning',
  withBubblewrap,
  async (t) => {
    const cache = at('outside/cache')
    const stderr = /not isolated.*works only without bubblewrap/
    t.match(await check(`cp shop.conf ${cache}`, '2'), { outcome: 'pass', stderr })
    t.equal(await readFile(cache, 'utf8'), '2\n')
    const careless = `cat shop.conf > ${cache}; ! grep bad ${cache}`
    t.match(await check(careless, 'bad'), { outcome: 'fail', stderr })
    await rm(cache)
    const first = { template: '{{ /prod/shop/new }}', more: ['--set', '/prod/shop/new=x'] }
    t.match(await check(`touch ${cache} && grep x shop.conf`, '2', first), {
      outcome: 'pass',
      stderr,
    })
  },
)

await t.test(
  'neither broken active values nor an awaited change lift the confinement',
  withBubblewrap,
  async (t) => {
    const touch = `touch ${at('outside/new')}`
    await check('grep -q touch shop.conf && . ./shop.conf', touch)
    const earlier = await propose('--set', `/prod/shop/b=${touch}`)
    await check(obeying, '2', { template: '{{ /prod/shop/b }}', more: ['--depends-on', earlier] })
    await signed('withdraw', earlier, '--as', 'alice')
    t.notOk(existsSync(at('outside/new')))
  },
)

await t.test(
  'a command that changes its user can check the first values',
  withBubblewrap,
  async (t) => {
    const sudo = `[ -w ${at('outside')} ] || { echo 'sudo: The "no new privileges" flag is set'; exit 1; }`
    const first = { template: '{{ /prod/shop/new }}', more: ['--set', '/prod/shop/new=x'] }
    t.has(await check(`${sudo}; grep x shop.conf`, '2', first), { outcome: 'pass' })
  },
)

await t.test('a script that works on the change itself runs once, and as it is', async (t) => {
  const runs = at('outside/runs')
  const script = `case $CHECK_CHANGE in 0000000000*) exit 9 ;; esac; echo run >> ${runs}; exit 3`
  const { text, stderr } = await check(script, '2')
  t.equal(text, 'sh failed with exit code 3.')
  t.match(stderr, /not isolated.*CHECK_CHANGE/)
  t.equal(await readFile(runs, 'utf8'), 'run\n')
})

await t.test('without bubblewrap it runs, with a warning', async (t) => {
  t.match(await check(obeying, 'exit 0', { PATH: at('outside') }), {
    outcome: 'pass',
    stderr: /not isolated.*bubblewrap.*trial: true/,
  })
})

await t.test('a fail says if the active values fail too', async (t) => {
  t.has(await check('exit 3', '2'), {
    outcome: 'fail',
    text: 'sh failed with exit code 3. (The active values fail too.)',
  })
  t.has(await check(obeying, 'exit 3'), { text: 'sh failed with exit code 3.' })
})

await t.test('a secret gets a stand-in, which is never blamed on the author', async (t) => {
  const template = '{{ /prod/shop/a }}\n{{ /prod/token }}'
  const strict = '! grep -x bad shop.conf'
  t.has(await check(strict, '2', { template }), { text: 'sh passed. Stand-ins: 1 secret.' })
  t.has(await check(strict, 'bad', { template }), { text: 'sh failed with exit code 1: bad' })

  const needy = 'grep -q sesame shop.conf'
  const unsure = await check(needy, '2', { template })
  t.equal(unsure.outcome, undefined)
  t.match(unsure.stderr, /Cannot tell.*\/prod\/token.*identity: <file>/)
  t.has(await check(needy, '2', { template, identity: 'shop.identity' }), { outcome: 'pass' })

  const added = {
    template: '{{ /prod/shop/pin or "sesame" }}',
    more: ['--seal', '/prod/shop/pin=token', '--for', 'shop'],
  }
  t.equal((await check(needy, '2', added)).outcome, undefined)
  t.match((await check(strict, '2', added)).text, 'not checked: /prod/shop/pin')
})

await t.test('a change that seals a whole file gets no result from a stand-in', async (t) => {
  await writeFile(at('whole'), 'port 1\nrequirepass sesame\n')
  const more = ['--seal', '/prod/shop/redis.conf=whole', '--for', 'shop']
  const { outcome, stderr } = await check('true', '2', {
    template: '{{ /prod/shop/redis.conf }}',
    more,
  })
  t.equal(outcome, undefined)
  t.match(stderr, 'redis.conf is sealed whole')
})
