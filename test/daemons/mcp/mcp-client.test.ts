// @slow
/** `countersign mcp` as a process, and the official client that starts it: what editors and agents do. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { Client } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { Ajv2020 } from 'ajv/dist/2020.js'
import t, { type Test } from 'tap'
import { repositoryRoot } from '../../support/repository.js'
import { run } from '../../cli/terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const program = path.join(repositoryRoot, 'dist/test/daemons/mcp/mcp-program.js')

type Era = 'legacy' | { readonly pin: string }

async function started(t: Test, era: Era): Promise<Client> {
  const client = new Client(
    { name: 'editor', version: '3' },
    { versionNegotiation: { mode: era }, capabilities: {} },
  )
  const args = [program, workingDirectory, '--as', 'agent']
  await client.connect(new StdioClientTransport({ command: process.execPath, args }))
  t.teardown(() => client.close())
  return client
}

const eras: readonly Era[] = ['legacy', { pin: '2026-07-28' }]

for (const era of eras) {
  const name = typeof era === 'string' ? 'with a handshake' : era.pin
  await t.test(`the official client does everything that is offered, ${name}`, async (t) => {
    const client = await started(t, era)
    t.match(client.getServerVersion(), { name: 'countersign' })
    t.match(client.getInstructions(), /Preview first/)
    // The revision of 2026 has no ping.
    if (era === 'legacy') t.same(await client.ping(), {})

    const call = async (tool: string, given: Readonly<Record<string, unknown>> = {}) => {
      const { structuredContent, isError } = await client.callTool({ name: tool, arguments: given })
      return { ...(structuredContent as object), isError: isError === true }
    }
    const wanted = { title: 'Slow bank', reason: 'Slow', set: { '/prod/payments/x': 2500 } }
    t.match(await call('preview_change', wanted), { verdict: 'would be accepted', isError: false })
    const proposed = await call('propose_change', { ...wanted, prompt: 'Faster', model: 'm-1' })
    t.match(proposed, { state: 'OPEN', isError: false })
    const { change } = proposed as unknown as { readonly change: string }
    const answers = {
      read_configuration: await call('read_configuration', { path: '/' }),
      read_history: await call('read_history', { path: '/prod/payments/x' }),
      list_changes: await call('list_changes', { state: 'WAITING' }),
      explain_change: await call('explain_change', { change }),
      list_incidents: await call('list_incidents'),
      explain_incident: await call('explain_incident', { change }),
      check_receipt: await call('check_receipt', { change }),
      who_am_i: await call('who_am_i'),
      comment_on_change: await call('comment_on_change', { change, text: 'It is slow.' }),
      withdraw_change: await call('withdraw_change', { change }),
    }
    t.match(answers, {
      read_configuration: { entries: [], isError: false },
      read_history: { writes: [], isError: false },
      list_changes: { changes: [{ change }], isError: false },
      explain_change: { change, isError: false },
      list_incidents: { incidents: [], isError: false },
      explain_incident: { error: { code: 'UNKNOWN_INCIDENT' }, isError: true },
      check_receipt: { error: { code: 'NOT_ACTIVE' }, isError: true },
      who_am_i: { person: 'agent', waiting: [{ change }], isError: false },
      comment_on_change: { change, state: 'OPEN', isError: false },
      withdraw_change: { state: 'WITHDRAWN', isError: false },
    })
    const { tools } = await client.listTools()
    const tried = [...Object.keys(answers), 'preview_change', 'propose_change']
    t.same(tools.map((tool) => tool.name).sort(), tried.sort(), 'no tool is left out')

    t.match(await call('list_changes', { state: 'LATE' }), {
      error: { message: /state must be equal to one of .*: WAITING, OPEN/ },
    })
    await t.rejects(client.callTool({ name: 'approve_change' }), { code: -32602 })
    const { resourceTemplates } = await client.listResourceTemplates()
    t.match(resourceTemplates, [{ uriTemplate: 'countersign:///{+path}' }])
    t.same((await client.listResources()).resources, [])
    const uri = 'countersign:///sys/people/bob'
    t.match(await client.readResource({ uri }), { contents: [{ uri, text: /"kind":"human"/ }] })
    await t.rejects(client.readResource({ uri: 'countersign:///no' }), { message: /not found/ })
  })
}

await t.test('schemas of tools are plain enough for every client', async (t) => {
  const { tools } = await (await started(t, 'legacy')).listTools()
  /** What the services of all large models take. */
  const known = new Set([
    'type',
    'description',
    'properties',
    'required',
    'additionalProperties',
    'items',
    'enum',
    'minimum',
    'maximum',
    'default',
    'minLength',
    'pattern',
  ])
  type Schema = Readonly<Record<string, unknown>>
  const check = (schema: Schema, place: string): void => {
    t.type(schema['type'], 'string', `${place} has one type`)
    t.same(
      Object.keys(schema).filter((word) => !known.has(word)),
      [],
      `${place} has no rare words`,
    )
    if (schema['type'] === 'object') t.type(schema['properties'], 'object', place)
    if (schema['type'] === 'array') check(schema['items'] as Schema, `${place}[]`)
    const inner = (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>
    for (const [name, each] of Object.entries(inner)) check(each, `${place}.${name}`)
  }
  for (const { name, inputSchema, description } of tools) {
    t.equal(inputSchema.type, 'object')
    t.ok(new Ajv2020({ strict: true }).validateSchema(inputSchema), `${name} is a JSON Schema`)
    t.ok(description)
    check(inputSchema, name)
  }
})

await t.test('it ends when its client is gone, also in the middle of an answer', async (t) => {
  const hello = { protocolVersion: '2025-11-25', capabilities: {} }
  const params = { ...hello, clientInfo: { name: 'editor', version: '3' } }
  const ask = `${JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'initialize', params })}\n`
  const list = `${JSON.stringify({ jsonrpc: '2.0', id: 2, method: 'tools/list' })}\n`
  const child = spawn(process.execPath, [program, workingDirectory, '--read-only'])
  child.stdin.write(ask)
  await once(child.stdout, 'data')
  child.stdout.destroy()
  child.stdin.write(list)
  const [code] = (await once(child, 'exit')) as [number]
  t.equal(code, 0)
})
