/**
 * A new user's way, from the install line of the README to a receipt that is verified offline, with npm 12 and Node 24.
 * npm makes a clone, installs all that the build needs and builds: that takes a minute, and the npm registry. What is not
 * committed is not tested.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { withNpm } from './real-npm.js'

const root = t.testdir({ global: { lib: {} }, office: {}, machine: {}, auditor: {} })
const prefix = path.join(root, 'global')
const newest = await withNpm(12, path.join(root, 'npm'))
const env = {
  ...newest,
  npm_config_prefix: prefix,
  PATH: `${path.join(prefix, 'bin')}${path.delimiter}${newest['PATH'] ?? ''}`,
}

/** Rejects unless the line exits with 0. `where`: the folder that stands for a computer. */
async function shell(where: string, line: string): Promise<string> {
  const options = { cwd: path.join(root, where), env }
  return (await promisify(execFile)('sh', ['-ec', line], options)).stdout
}

async function approve(changeId: string): Promise<void> {
  for (const person of ['bob', 'carol']) {
    await shell('office', `countersign approve ${changeId} --as ${person} --yes`)
  }
}

async function send(from: string, to: string): Promise<void> {
  await copyFile(path.join(root, from), path.join(root, to, path.basename(from)))
}

await t.test('the line of the README installs the command and the libraries', async (t) => {
  const [line = ''] = /npm install [^`\n]*git\+URL/.exec(readRepositoryFile('README.md')) ?? []
  t.match(
    readRepositoryFile('docs/operating/install.md'),
    `\n${line}\n`,
    'the manual has the same line',
  )
  await shell('office', line.replace('URL', pathToFileURL(repositoryRoot).href)).catch(
    (error: unknown) => {
      const { stderr } = error as { readonly stderr: string }
      const isOffline = /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT|ENETUNREACH/.test(stderr)
      if (!isOffline) throw error
      throw new Error('This test needs the npm registry, and it does not answer from here.')
    },
  )
  t.match(await shell('office', 'command -v countersign'), prefix)
  const packages = path.join(prefix, 'lib', 'node_modules')
  t.ok((await readdir(path.join(packages, 'countersign', 'dist'))).includes('types'))
  await mkdir(path.join(root, 'service'))
  await writeFile(path.join(root, 'service', 'package.json'), '{ "type": "module" }')
  await symlink(packages, path.join(root, 'service', 'node_modules'))
  await shell('service', `node --eval "import('countersign'); import('countersign/client')"`)
})

await t.test('a build in another folder has the same bill of materials', async (t) => {
  const list = 'dist/bundle/countersign.cdx.json'
  const installed = path.join(prefix, 'lib', 'node_modules', 'countersign', list)
  t.equal(await readFile(installed, 'utf8'), readRepositoryFile(list))
})

await t.test('nodes with their own keys approve a change and an artifact', async (t) => {
  const people = ['alice', 'bob', 'carol']
  const nodes = loopbackHosts(3).map((host, n) => ({ id: `node-${n + 1}`, host }))
  for (const person of people) await shell('office', `countersign key new ${person}`)
  for (const { id, host } of nodes) {
    await shell('machine', `countersign key new --node ${id}=${host}`)
    await send(`machine/${id}/${id}.node-request.json`, 'office')
  }
  const founding = [
    ...people.map((person) => `--person ${person}.key-request.json`),
    ...nodes.map(({ id }) => `--node ${id}.node-request.json`),
    "--path '/prod/**' --path '/deployments/**'",
  ]
  await shell('office', `countersign init --yes ${founding.join(' ')}`)
  t.equal(
    await shell('office', "grep -rl 'PRIVATE KEY' .countersign | sort"),
    '.countersign/ca.key.pem\n.countersign/reporter.key.pem\n',
    'no key of a person or a node',
  )
  await shell('office', 'mv *.key.pem .countersign/people/')

  const stops: (() => Promise<unknown>)[] = []
  try {
    for (const { id } of nodes) {
      await send(`office/.countersign/enrolments/${id}.enrolment.json`, 'machine')
      await shell('machine', `countersign key ack --node ${id}.enrolment.json`)
      const node = spawn('countersign', ['node', '--config', `${id}/node.json`], {
        cwd: path.join(root, 'machine'),
        env,
        stdio: ['ignore', 'ignore', 'inherit'],
      })
      const ended = once(node, 'close')
      stops.push(() => {
        node.kill('SIGTERM')
        return ended
      })
    }
    const endAtMs = performance.now() + 60_000
    for (const { host } of nodes) {
      while ((await fetch(`http://${host}:7300/readyz`).catch(() => null))?.ok !== true) {
        if (performance.now() > endAtMs) throw new Error(`The node at ${host} did not get ready.`)
        await delay(100)
      }
    }

    const propose = 'countersign propose --as alice --set /prod/timeout_ms=2500 --title Raise --yes'
    await approve(changeIn(await shell('office', `${propose} --json`)))
    t.equal(await shell('office', 'countersign get /prod/timeout_ms --as alice'), '2500\n')

    await writeFile(path.join(root, 'office', 'shop.tar'), 'the artifact')
    const gate = 'countersign gate shop.tar --for prod/shop --as alice --yes'
    await approve(changeIn(await shell('office', `${gate} --wait 0 --json || test $? = 15`)))
    t.match(await shell('office', gate), 'approved')
  } finally {
    await Promise.all(stops.map((stop) => stop()))
  }

  for (const file of ['shop.tar', 'countersign-receipt.json', '.countersign/genesis.json']) {
    await send(`office/${file}`, 'auditor')
  }
  const verify =
    'countersign verify-artifact shop.tar --for prod/shop --receipt countersign-receipt.json --genesis genesis.json'
  t.match(await shell('auditor', verify), 'by bob, carol')
  await writeFile(path.join(root, 'auditor', 'shop.tar'), 'another artifact')
  await t.rejects(shell('auditor', verify))
})

function changeIn(json: string): string {
  return /"changeId":"([0-9a-f]{32})"/.exec(json)?.[1] ?? ''
}
