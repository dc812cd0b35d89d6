/** An example cluster in which changes under /prod/shop/ need the check `lint` from the service `linter`. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Test } from 'tap'
import { shownChecks, type ShownCheck } from '../../src/domain/checks/index.js'
import { loneMachine, tick } from './lone-machine.js'
import { run, type Ran, type TerminalOptions } from './terminal.js'

export async function checkedCluster(t: Test) {
  const workingDirectory = t.testdir({})
  const at = (name: string): string => path.join(workingDirectory, name)
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  const client = await loneMachine(at('c'))
  const csWith = (options: Partial<TerminalOptions>, ...argv: string[]): Promise<Ran> =>
    run([...argv, '--dir', 'c'], { workingDirectory, client, ...options })
  const cs = (...argv: string[]): Promise<Ran> => csWith({}, ...argv)
  const signed = async (...argv: string[]): Promise<string> => {
    const { json, stdout } = await cs(...argv, '--json', '--yes')
    if (!json.ok) throw new Error(stdout)
    await tick(client, at('c'))
    return String(json.result['changeId'])
  }
  const propose = (...argv: string[]): Promise<string> =>
    signed('propose', '--title', 'A change', '--as', 'alice', ...argv)
  const approve = async (id: string): Promise<string> => {
    for (const person of ['bob', 'carol']) await signed('approve', id, '--as', person)
    return id
  }
  const put = async (to: string, document: object): Promise<void> => {
    await writeFile(at('document.json'), JSON.stringify(document))
    await approve(await propose('--set-file', `${to}=document.json`))
  }
  const change = async (id: string) => (await client.getChange(id)).value
  const checkOf = async (id: string): Promise<ShownCheck | undefined> =>
    shownChecks(await change(id))[0]

  await tick(client, at('c'))
  await cs('key', 'new', 'linter', '--uses', 'check')
  await approve(await signed('person', 'add', 'linter', '--kind', 'service', '--as', 'alice'))
  await signed('key', 'ack', '--as', 'linter')
  await approve(await propose('--set', '/prod/shop/a=1', '--set', '/prod/shop/b=1'))
  const operators = [{ count: 2, group: 'operators' }]
  const rule = {
    id: 'shop',
    paths: ['/prod/shop/**'],
    need: operators,
    checks: [{ name: 'lint', by: ['linter'] }],
  }
  await put('/sys/policies/shop', { format: 1, rules: [rule] })
  return { at, client, cs, csWith, signed, propose, approve, put, change, checkOf, rule }
}
