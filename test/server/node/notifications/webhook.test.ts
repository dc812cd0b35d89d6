// @integration
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import t from 'tap'
import type { NodeConfig } from '../../../../src/server/node/config/index.js'
import {
  configuredWebhooks,
  shownConfiguration,
} from '../../../../src/server/node/notifications/configured-webhooks.js'
import { signedHeaders, webhookAt } from '../../../../src/server/node/notifications/webhook.js'

const folder = t.testdir({
  good: `whsec_${Buffer.alloc(24).toString('base64')}\n`,
  short: `whsec_${Buffer.alloc(23).toString('base64')}\n`,
  bare: Buffer.alloc(24).toString('base64'),
})
const hook = (secretFile: string, url = 'https://hooks.example/services/T0/SECRET') => ({
  url,
  secretFile: path.join(folder, secretFile),
})

const configured = (...webhooks: NodeConfig['webhooks']) =>
  configuredWebhooks({ webhooks, advertise: {}, listen: { status: '127.0.0.1:0' } } as NodeConfig)

await t.test('a mistake in a webhook is named, with what is expected', async (t) => {
  const url = 'https://hooks.example/SECRET'
  const mistakes: readonly (readonly [Omit<NodeConfig['webhooks'][number], 'url'>, RegExp])[] = [
    [{}, /add a `secretFile`, or a `format`/],
    [{ format: 'slack', channel: '#ops' }, /`channel` must be a name as in a rule's `notify`/],
    [{ format: 'slack', mentions: { bob: '@bob' } }, /`mentions.bob` must be a member ID/],
    [{ format: 'mattermost', mentions: { bob: 'b @all' } }, /must be a username/],
    [{ format: 'teams', mentions: { bob: 'Bob' } }, /must be a user principal name/],
    [{ format: 'teams', mentions: { 'Bob B': 'bob@example.com' } }, /not the id of a person/],
    [{ ...hook('good'), mentions: { bob: 'bob' } }, /needs the `format` of a chat/],
  ]
  for (const [fields, words] of mistakes) await t.rejects(configured({ url, ...fields }), words)
})

await t.test('a secret has the form of the specification', async (t) => {
  const [first, second] = await configured(hook('good'), {
    ...hook('good'),
    events: ['incident.open'],
  })
  t.match([first?.webhook.name, first?.types], ['hooks.example', null])
  t.match([second?.webhook.name, second?.types?.size], ['hooks.example (2)', 1])
  for (const file of ['short', 'bare', 'missing']) {
    await t.rejects(configured(hook(file)), { code: 'CONFIG_INVALID' })
  }
})

await t.test('signs as the libraries of Standard Webhooks do', (t) => {
  // Their published test vector.
  const key = Buffer.from('MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw', 'base64')
  const notification = { id: 'msg_p5jXN8AQM9LWM0D4loKWxJek', body: '{"test": 2432232314}' }
  t.same(signedHeaders(notification, 1_614_265_330_999, key), {
    'webhook-id': notification.id,
    'webhook-timestamp': '1614265330',
    'webhook-signature': 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
  })
  t.end()
})

await t.test('the path of an address is shown to nobody', (t) => {
  const shown = shownConfiguration({
    nodeId: 'a',
    webhooks: [{ ...hook('good'), mentions: { bob: 'SECRET@example.com' } }],
  } as unknown as NodeConfig)
  t.match(shown, { nodeId: 'a', webhooks: [{ url: 'https://hooks.example' }] })
  t.notMatch(JSON.stringify(shown), /SECRET/)
  t.end()
})

await t.test('a receiver cannot hold a delivery up', async (t) => {
  const request = new AbortController()
  let closed: Promise<unknown> | undefined
  const server = createServer(({ url }, response) => {
    closed = once(response, 'close')
    if (url === '/endless') response.write('more follows')
    else request.abort(new Error('no answer'))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  const send = (route: string): Promise<void> =>
    webhookAt('hook', `http://127.0.0.1:${port}${route}`, null).send(
      { id: '1', body: '{}' },
      0,
      request.signal,
    )
  await send('/endless')
  t.ok(await closed, 'the connection of an endless answer is closed')
  await t.rejects(send('/silent'), { cause: { message: 'no answer' } })
})
