// @integration
/** A trial sees the system's programs and what belongs to its own service. */
import { generateKeyPairSync } from 'node:crypto'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { markFile } from '../../../src/daemons/file-marks.js'
import { findSettings, isVisible } from '../../../src/daemons/sandbox/index.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { folderWith, open, specOf, startShell, stdoutOf } from './harness.js'

const skip = process.platform !== 'linux' && 'needs Linux'
const isolated = { skip: skipWithoutBubblewrap }

const filesOf = (names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, `${name}\n`]))

await t.test('a word in a name hides no file, but a key in it does', { skip }, async (t) => {
  const harmless = ['secrets/list', 'credentials.json', 'token.txt', 'a/secret.yml', 'map.key']
  const top = folderWith(t, filesOf(harmless))
  const { privateKey } = generateKeyPairSync('ed25519')
  writeFileSync(`${top}/binary`, privateKey.export({ type: 'pkcs8', format: 'der' }))
  const spec = specOf({ folders: [top] })
  for (const name of harmless) t.ok(await isVisible(spec, `${top}/${name}`), name)
  t.notOk(await isVisible(spec, `${top}/binary`))
})

await t.test('a volume from a Secret of Kubernetes is hidden', { skip }, async (t) => {
  const top = mkdtempSync('/dev/shm/countersign-')
  t.teardown(() => rmSync(top, { recursive: true }))
  mkdirSync(`${top}/..2026_05_04`)
  for (const name of ['plain', '..2026_05_04/login']) writeFileSync(`${top}/${name}`, 'larch')
  symlinkSync('..2026_05_04/login', `${top}/login`)
  const spec = specOf({ folders: [top] })
  t.ok(await isVisible(spec, `${top}/plain`))
  t.notOk(await isVisible(spec, `${top}/login`))
})

await t.test("another service's file is seen only if the owner names it", isolated, async (t) => {
  const foreign = ['rates', 'node_modules/a/rates', 'copied/rates', 'named']
  const later = 'node_modules/b/later'
  const top = folderWith(t, filesOf([...foreign, 'own']))
  for (const name of [...foreign, later, 'own']) await markFile(`${top}/${name}`, 'payroll')
  await markFile(`${top}/own`, 'shop')
  symlinkSync('rates', `${top}/link`)
  const copies = [`${top}/copied`, `${top}/named`].map((from) => ({ from, to: from }))
  const sandbox = await open({ folders: [top], copies }, t)
  writeFileSync(`${top}/${later}`, 'later')
  const script = `cat ${foreign.join(' ')} ${later} link own`
  t.equal(await stdoutOf(startShell(sandbox, script, top)), 'named\nown')
  t.notOk(await isVisible(specOf({ service: 'payroll', folders: [top] }), `${top}/own`))
})

await t.test('a file directly in /etc does not bring the others', isolated, async (t) => {
  const sandbox = await open({ folders: ['/etc'] }, t)
  const script = 'ls /etc/profile /etc/os-release'
  t.equal(await stdoutOf(startShell(sandbox, script)), '/etc/os-release')
})

await t.test('settings are those that programs and approved values name', { skip }, async (t) => {
  const top = folderWith(t, { 'bin/start': '#!/bin/sh\nexec proxyd', 'bin/proxyd': '#!' })
  const etc = folderWith(
    t,
    filesOf([
      'localtime',
      'shop/a',
      'proxyd/a',
      'proxy/main',
      'sites/a.conf',
      'apps/shop',
      'payroll/rates',
      'payroll.conf',
      'sites/other',
      'apps/payroll',
      'closed/a',
    ]),
  )
  chmodSync(`${etc}/closed`, 0o700)
  writeFileSync(`${top}/bin/proxyd`, `\0${etc}/proxy/main\0${etc}/proxy.conf\0`)
  writeFileSync(`${etc}/proxy/main`, `include ${etc}/sites/*.conf; # See ${etc}/payroll/rates`)
  const found = findSettings(
    { service: 'shop', programs: ['start'], folders: [] },
    ['apps/shop', 'closed/a', '*.conf', '.', '..'].map((name) => `FILE=${etc}/${name}`),
    `${top}/bin`,
    [etc],
  )
  t.same(
    found.map((file) => path.relative(etc, file)),
    ['apps/shop', 'localtime', 'proxy', 'proxy/main', 'proxyd', 'shop', 'sites/a.conf'],
  )
})
