// @slow
/** A service joins a filled shared prefix, and crashes until it has values of its own. The rules are those of `init`. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const program = 'echo has $MAIL $POOL $PORT.; [ $POOL ] && [ $PORT ] && exec sleep 600'
const pauseMs = 1000

async function openTeam(t: Test, options: string) {
  const homes = await openHomes(t)
  const start = (line: string, who = 'team'): Started => homes.start(who, wordsOf(line))
  const read = async (line: string): Promise<string> => {
    const { code, text } = await start(`${line} --timeout 90s`).ended
    if (code !== 0) throw new Error(text)
    return text
  }
  const cs = (line: string, by = 'alice'): Promise<string> => read(`${line} --as ${by} --yes`)
  const approve = async (proposed: string): Promise<string> => {
    const id = /\b([0-9a-f]{32}) +OPEN/.exec(proposed)?.[1] ?? ''
    for (const by of ['bob', 'carol']) await cs(`approve ${id}`, by)
    return id
  }
  const carry = async (ops: string): Promise<string> =>
    approve(await cs(`propose --title Change ${ops}`))
  const editing = async (document: string, fields: object): Promise<string> => {
    const file = document.replaceAll('/', '_') + '.json'
    const old = JSON.parse(/^\{[^]*^\}/m.exec(await read(`get ${document}`))?.[0] ?? '') as object
    writeFileSync(path.join(homes.folderOf('team'), file), JSON.stringify({ ...old, ...fields }))
    return `--set-file ${document}=${file}`
  }
  const join = async (name: string): Promise<void> => {
    const inviting = start(`invite ${name} --reads /prod/${name}/ --as alice --yes --timeout 90s`)
    const joining = start(`join ${await inviting.says(/join (cs1\S+)\s/)} --yes`, name)
    await approve((await inviting.ended).text)
    await joining.ended
  }
  const share = async (name: string): Promise<void> => {
    const reads = [`/prod/${name}`, '/prod/mail']
    const scope = reads.map((folder) => `${folder}/**`).sort()
    await carry(
      `${await editing(`/sys/people/${name}`, { scope })} ${await editing(`/sys/services/${name}`, { reads })}`,
    )
  }
  // A rollback by reports needs two detectors.
  const nodes = loopbackHosts(3).map((host, n) => `--node node-${n + 1}=${host}`)
  await start(`init --example ${options} ${nodes.join(' ')}`).ended
  for (const n of [1, 2, 3]) start(`node --config .countersign/nodes/node-${n}/node.json`)
  return { start, cs, carry, join, share }
}

for (const options of ['', '--stages']) {
  await t.test(options === '' ? 'without stages' : 'with stages', async (t) => {
    const { start, cs, carry, join, share } = await openTeam(t, options)
    await join('mail')
    await carry('--set /prod/mail/MAIL=mx')
    const mail = start('exec -- sh -c "echo has $MAIL.; exec sleep 600"', 'mail')
    await mail.says(/has mx\./)
    // Reports never roll back first values, so the newcomer must meet a later change.
    const changes = [await carry('--set /prod/mail/FROM=us')]
    await join('cart')
    await share('cart')
    const restartUntil = async (pattern: RegExp): Promise<Started> => {
      for (;;) {
        const cart = start(`exec -- sh -c "${program}"`, 'cart')
        if (
          await cart.says(pattern).then(
            () => true,
            () => false,
          )
        )
          return cart
        await setTimeout(pauseMs)
      }
    }
    await (
      await restartUntil(/has mx \./)
    ).ended
    changes.push(await carry('--set /prod/cart/POOL=5'))
    await (
      await restartUntil(/has mx 5 \./)
    ).ended
    const starting = restartUntil(/has mx 5 80\./)
    changes.push(await carry('--set /prod/cart/PORT=80'))
    const cart = await starting

    await join('till')
    await share('till')
    changes.push(await carry('--set /prod/till/POOL=1 --set /prod/till/PORT=81'))
    const till = start(`exec -- sh -c "${program}"`, 'till')
    t.equal(
      await till.says(/^has (.*)\.$/m),
      'mx 1 81',
      'the values may also come before the replica',
    )

    t.match(await cs('preview --set /prod/mail/POOL=6'), /cart could not start.* clash/)
    const proposed = await cs('propose --title Mail --set /prod/mail/MAIL=mx2')
    t.match(proposed, 'Not tried by cart, mail, till.')
    await carry('--set /prod/mail/MAIL=mx3')
    await Promise.all([mail, cart, till].map((replica) => replica.says(/has mx3/)))
    for (const id of changes) t.match(await cs(`show ${id}`), /state +ACTIVE/)
  })
}
