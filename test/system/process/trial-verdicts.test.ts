// @slow
/** A real `exec --trial` on a real node: what it signs for values, secrets and choices, and what a proposal cannot reach. */
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { skipWithoutBubblewrap as skip } from '../../support/bubblewrap.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const [host = ''] = loopbackHosts(1)
const live = `http://${host}:8080/`
const app = path.join(homes.folderOf('shop'), 'app')

const start = (who: string, line: string): Started =>
  homes.start(who, wordsOf(`${line} --dir c --yes --timeout 60s`))

async function run(line: string): Promise<string> {
  const { code, text } = await start('team', line).ended
  if (code !== 0) throw new Error(text)
  return text
}

async function open(line: string, author = 'alice'): Promise<string> {
  const text = await run(`${line} --as ${author}`)
  return /\b([0-9a-f]{8})[0-9a-f]* +OPEN/.exec(text)?.[1] ?? text
}

async function approve(id: string): Promise<void> {
  for (const who of ['bob', 'carol']) await run(`approve ${id} --as ${who}`)
}

function write(name: string, text: string): void {
  writeFileSync(path.join(homes.folderOf('team'), name), text)
}

/** PLUGIN stands for any setting that makes a program run code. */
const server = `
const { POOL, PASSWORD, PLUGIN = '' } = process.env
if (!(POOL > 0)) throw new Error('POOL must be above 0')
Promise.resolve(eval(PLUGIN)).then(() => require('http').createServer((request, answer) => {
  answer.end(request.url === '/own' ? PASSWORD + ' ' + process.pid : 'pool of ' + POOL)
}).listen(8080, '${host}', () => console.log('listening')))`

await t.test('a service tries its changes', { skip, timeout: 600_000 }, async (t) => {
  await run(`init --example --node node-1=${host}`)
  homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
  const invite = await run('invite shop --reads /prod/shop/ --no-wait --as alice')
  const join = start('shop', /(join cs1\S+)\s/.exec(invite)?.[1] ?? invite)
  await join.says(/Tell that fingerprint/)
  await approve(await open('person add shop'))
  await join.ended
  write('word', 'larch')
  await approve(
    await open('propose --title First --set /prod/shop/POOL=5 --seal /prod/shop/PASSWORD=word'),
  )
  mkdirSync(app)
  writeFileSync(path.join(app, 'server.js'), server)
  const words = wordsOf(`exec --dir c --trial --health ${live} --trial-request ${live}`)
  const replica = homes.start('shop', [...words, '--', process.execPath, 'app/server.js'])
  await replica.says(/listening/)
  const askLive = async (): Promise<string> => (await fetch(`${live}own`)).text()
  const before = await askLive()

  const tried = async (line: string): Promise<{ id: string; review: string }> => {
    const id = await open(line)
    await replica.says(new RegExp(`trial of ${id}`))
    return { id, review: (await run(`show ${id}`)).replace(/\s+/g, ' ') }
  }
  const reviewOf = async (line: string): Promise<string> => {
    const { id, review } = await tried(line)
    await run(`withdraw ${id} --as alice`)
    return review
  }

  await t.test('a change that depends on one that it may not read is tried', async (t) => {
    write(
      'readers.json',
      JSON.stringify({ paths: ['/prod/pay/**'], groups: ['operators'], people: [] }),
    )
    await approve(await open('propose --title Hide --set-file /sys/readers/pay=readers.json'))
    const hidden = await open('propose --title Hidden --set /prod/pay/fee=1')
    await approve(hidden)
    t.match(
      await reviewOf(`propose --title Zero --set /prod/shop/POOL=0 --depends-on ${hidden}`),
      'POOL must be above 0',
    )
  })

  await t.test(
    'a harmless change passes beside a secret, with the answer that changed',
    async (t) => {
      const review = await reviewOf('propose --title More --set /prod/shop/POOL=6')
      t.match(review, 'shop starts with this.')
      t.match(review, 'GET / gives "pool of 6", and with the active values "pool of 5".')
    },
  )

  await t.test('each choice of a standing approval is tried', async (t) => {
    const review = await reviewOf('allow pool --choice /prod/shop/POOL=0..9 --by bob')
    t.match(review, 'shop does not start with the choice /prod/shop/POOL=0')
  })

  await t.test('proposed code finds no key and no secret, and reaches nothing', async (t) => {
    const keys = ['people/shop.key.pem', 'trial-keys/shop.key.pem', 'sealed/shop.identity'].map(
      (name) => path.join(homes.folderOf('shop'), 'c', name),
    )
    t.ok(keys.every((file) => existsSync(file)))
    const plugin = `const fs = require('fs')
      fs.writeFileSync(__dirname + '/left-behind', '')
      const keys = fs.existsSync(__dirname + '/../c')
      const asked = ['${live}', 'http://${host}:7300/readyz'].map((url) => fetch(url))
      Promise.any(asked).then(() => true, () => false).then((reached) => {
        throw new Error('found ' + [keys, PASSWORD.startsWith('larc'), reached].join(' '))
      })`
    write('plugin.json', JSON.stringify(plugin))
    t.match(
      await reviewOf('propose --title Plugin --set-file /prod/shop/PLUGIN=plugin.json'),
      'found false false false',
    )
    t.notOk(existsSync(path.join(app, 'left-behind')))
  })

  await t.test('a program that goes into the background fails, as exec would end it', async (t) => {
    const plugin = `require('child_process').spawn(process.execPath, [__filename], {
      env: { ...process.env, PLUGIN: '' }, detached: true, stdio: 'ignore' }); process.exit(0)`
    write('daemon.json', JSON.stringify(plugin))
    t.match(
      await reviewOf('propose --title Daemon --set-file /prod/shop/PLUGIN=daemon.json'),
      /shop does not start with this: \S+ ends with exit code 0/,
    )
  })

  await t.test('private code needs a copy, and the result says so', async (t) => {
    const { id } = await tried('propose --title Private --set /prod/shop/POOL=7')
    const recheck = async (...more: readonly string[]): Promise<string> => {
      const line = [...words, ...more, '--recheck', id, '--', process.execPath, 'app/server.js']
      return (await homes.start('shop', line).ended).text
    }
    chmodSync(path.join(app, 'server.js'), 0o640)
    t.teardown(() => chmodSync(path.join(app, 'server.js'), 0o644))
    t.match(await recheck(), /Cannot find module.*lacks private files.*--trial-copy/s)
    t.match(await recheck('--trial-copy=ap'), /Cannot tell: .*not be set up.*\/ap was not found/s)
    t.match(await recheck('--trial-copy=app'), 'shop starts with this.')
    await run(`withdraw ${id} --as alice`)
  })

  await t.test('under a rule, a failed trial blocks an approved change', async (t) => {
    const rule = { id: 'tried', paths: ['/prod/**'], checks: [{ name: 'trial', by: ['shop'] }] }
    write('tried.json', JSON.stringify({ format: 1, rules: [rule] }))
    await approve(await open('propose --title Rule --set-file /sys/policies/tried=tried.json'))
    const { id, review } = await tried('propose --title None --set /prod/shop/POOL=0')
    t.match(review, 'Error: POOL must be above 0')
    await approve(id)
    t.match(await run(`show ${id} --json`), 'CHECK_FAILED')
    await homes.start('shop', [...words, '--recheck', id, '--', 'false']).ended
    t.match(await run(`show ${id}`), /a command that no longer runs.*countersign\s+revise/s)
  })

  await t.test('a pass waits for the second program of the service', async (t) => {
    const busy = await open('propose --title Slow --set /prod/shop/POOL=8', 'bob')
    const worker = wordsOf('exec --dir c --check --start-timeout 5m --health')
    const script = 'test $POOL != 9 || exit 3; exec sleep 900'
    const second = homes.start('shop', [...worker, 'test $POOL -lt 8', '--', 'sh', '-c', script])
    // The second program never gets healthy with that change, so it cannot answer the next one yet.
    while (!(await run(`show ${busy}`)).includes('Still waiting')) await delay(1000)
    const { id, review } = await tried('propose --title Both --set /prod/shop/POOL=9')
    t.match(review, /trial of shop passed with warnings.*another has not answered/)
    await approve(id)
    t.match(await run(`show ${id} --json`), 'CHECK_PENDING')
    await run(`withdraw ${busy} --as bob`)
    await second.says(new RegExp(`trial of ${id}`))
    t.match(await run(`show ${id} --json`), 'CHECK_FAILED')
  })

  t.match(before, /^larch \d+$/)
  t.equal(await askLive(), before, 'the live program has kept running, with its real secret')
})
