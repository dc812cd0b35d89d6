import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import {
  findIsolation,
  findSettings,
  openSandbox,
  type Isolation,
  type Running,
  type Sandbox,
  type SandboxSpec,
} from '../../../src/daemons/sandbox/index.js'

export const mebibyte = 2 ** 20

let found: Promise<Isolation> | undefined

export const specOf = (more: Partial<SandboxSpec>): SandboxSpec => ({
  service: 'shop',
  settings: findSettings({ service: 'shop', programs: [], folders: [] }, [], undefined),
  folders: [],
  programs: [],
  hidden: [],
  copies: [],
  files: [],
  scratch: [],
  hosts: [],
  addresses: [],
  memoryBytes: 512 * mebibyte,
  signal: new AbortController().signal,
  ...more,
})

export async function open(more: Partial<SandboxSpec> = {}, t?: Test): Promise<Sandbox> {
  const isolation = await (found ??= findIsolation(process.env))
  if (isolation.kind === 'missing') throw new Error(isolation.why)
  const sandbox = await openSandbox(isolation, specOf(more))
  t?.teardown(() => sandbox.close())
  return sandbox
}

export const startShell = (sandbox: Sandbox, script: string, folder = '/tmp'): Running =>
  sandbox.start({
    program: '/bin/sh',
    parameters: ['-c', script],
    folder,
    variables: { PATH: '/usr/bin:/bin:/usr/sbin', NODE: process.execPath },
  })

export async function stdoutOf(running: Running): Promise<string> {
  await running.ended
  return running.stdout().trim()
}

export async function poll(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await sleep(30)
}

/** Makes a folder that everybody may read. */
export function folderWith(t: Test, files: Readonly<Record<string, string>>): string {
  const top = realpathSync(mkdtempSync(path.join(tmpdir(), 'countersign-sandbox-')))
  t.teardown(() => rmSync(top, { recursive: true }))
  chmodSync(top, 0o755)
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(top, name)
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
  return top
}
