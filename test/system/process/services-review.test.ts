// @slow
/** Real readers tell three nodes how they read, and authors and approvers are warned. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const hosts = loopbackHosts(3)
const start = (line: string, who = 'team'): Started => homes.start(who, wordsOf(line))
const save = (who: string, name: string, content: string | Uint8Array): void => {
  writeFileSync(path.join(homes.folderOf(who), name), content)
}
const idIn = (text: string): string => /\b([0-9a-f]{32}) +OPEN/.exec(text)?.[1] ?? ''

async function cs(line: string, by = 'alice'): Promise<string> {
  const { code, text } = await start(`${line} --as ${by} --yes --timeout 90s`).ended
  if (code !== 0) throw new Error(text)
  return text
}

async function approve(proposed: string): Promise<void> {
  for (const by of ['bob', 'carol']) await cs(`approve ${idIn(proposed)}`, by)
}

/** What a follower has heard takes a moment to reach the leader. */
async function untilSaid(line: string, pattern: RegExp): Promise<string> {
  for (;;) {
    const text = await cs(line)
    if (pattern.test(text)) return text
  }
}

await start(`init --example ${hosts.map((host, n) => `--node node-${n + 1}=${host}`).join(' ')}`)
  .ended
for (const n of [1, 2, 3]) start(`node --config .countersign/nodes/node-${n}/node.json`)
const inviting = start('invite shop --reads /prod/shop/ --as alice --yes --timeout 90s')
const joining = start(`join ${await inviting.says(/join (cs1\S+)\s/)} --yes`, 'shop')
await approve((await inviting.ended).text)
await joining.ended
// So many that the nodes deliver them in their analysis thread.
save(
  'team',
  'shop.env',
  Array.from({ length: 300 }, (_, n) => `TEXT_${n}="${'word '.repeat(50)}"\n`).join(''),
)
await approve(await cs('import shop.env --below /prod/shop/'))

await t.test('a service under exec', async (t) => {
  await start('exec --allow EDITOR -- sh -c "echo running; exec sleep 600"', 'shop').says(/running/)
  await untilSaid('preview --set /prod/shop/BANNER=null', /shop could not start/)
  t.notMatch(await cs('preview --set /prod/shop/EDITOR=vi'), 'not start')
  const proposed = await cs('propose --title Clash --set /prod/shop/TEXT/7=a')
  t.match(proposed, /Risk: high/)
  t.equal(proposed.split('shop could not start with this').length, 2, 'it is said once')
  t.match(await cs(`approve ${idIn(proposed)}`, 'bob'), 'both have the name TEXT_7')
  await untilSaid(`show ${idIn(proposed)}`, /service\.cannot-start/)
  const page = await fetch(`http://${hosts[0] ?? ''}:7300/changes/${idIn(proposed)}`)
  t.match(await page.text(), /shop could not start|has not finished checking/)

  save('team', 'key.der', Uint8Array.of(0x30, 0x82, 0xff))
  t.match(
    await cs('propose --title Key --seal /prod/shop/KEY=key.der'),
    /KEY is binary[^]*shop could not start/,
  )
  save('team', 'more.json', '{"3D": true}')
  t.match(await cs('import more.json --below /prod/shop/ --dry-run --json'), 'shop could not start')
})

await t.test('an agent without a key is known by its watch, and raises no risk', async (t) => {
  await approve(await cs('propose --title Port --set /prod/web/port=80'))
  save('team', 'plan.yaml', 'service: web\nfiles: [{from: /prod/web/, to: web.toml}]\n')
  await start('agent plan.yaml').says(/wrote /)
  const text = await untilSaid('preview --set /prod/web/banner=null', /web could not start/)
  t.match(text, 'cannot be written as toml')
  t.notMatch(text, /\bhigh\b/i)
})
