/** Secrets of many kinds. They are put together at run time, so that no scanner takes this file for a leak. */
import { createHash } from 'node:crypto'
import type { Json } from '../../src/core/signing/index.js'

const bytesOf = (seed: string): Buffer =>
  createHash('shake256', { outputLength: 200 }).update(seed).digest()

export const randomText = (length: number): string =>
  `k7Q${bytesOf('text').toString('base64').replace(/\W/g, '')}`.slice(0, length)
export const randomHex = (length: number): string => bytesOf('hex').toString('hex').slice(0, length)

export const password = ['Alder7', 'fig'].join('-')
export const token = ['ghp', randomText(36)].join('_')
export const webhook = `https://${['hooks', 'slack', 'com'].join('.')}/services/T0AB12CD3/B0EF45GH6/${randomText(24)}`

/** These are known by their form, wherever they stand. */
export const tokens: Readonly<Record<string, string>> = {
  GitHub: token,
  'Slack webhook': webhook,
  'Slack token': ['xoxb', '1234567890', randomText(24)].join('-'),
  OpenAI: `sk-${randomText(20)}${btoa('OpenAI')}${randomText(20)}`,
  Anthropic: ['sk', 'ant', 'api03', `${randomText(93)}AA`].join('-'),
  SendGrid: ['SG', randomText(22), randomText(43)].join('.'),
  Shopify: ['shpat', randomHex(32)].join('_'),
  Linear: ['lin', 'api', randomText(40)].join('_'),
  npm: ['npm', randomText(36)].join('_'),
  '1Password': ['ops', btoa(JSON.stringify({ key: randomText(110) }))].join('_'),
  Google: ['AI', 'za', randomText(35)].join(''),
  AWS: ['AK', 'IA', randomHex(16).toUpperCase()].join(''),
  database: `postgres://shop:${password}@db.example/shop`,
  'private key': ['BEGIN', 'END']
    .map((word) => `-----${word} PRIVATE KEY-----`)
    .join(`\nMII${randomText(125)}\n`),
  bcrypt: ['', '2b', '12', randomText(53)].join('$'),
}

/** Settings by name. Neither their name nor their form is one that the nodes refuse. */
export const secretSettings: Readonly<Record<string, Json>> = {
  SLACK_WEBHOOK_URL: webhook,
  SENTRY_DSN: `https://${randomHex(32)}@o1.ingest.example/42`,
  BASIC_AUTH: `shop:${password}`,
  UPSTREAM_HEADER: `Bearer ${randomText(16)}`,
  DB_PW: password,
  HASH_SALT: password,
  HMAC_KEY: password,
  HTTP_PROXY_PASS: password,
  TOKEN_FOR_GITHUB: password,
  MAILER: tokens['SendGrid'] ?? '',
  COOKIE_SEED: randomHex(40),
  MONITORING: randomHex(32),
  OPAQUE: randomText(32),
  PING: `https://ping.example/${randomText(24)}`,
  SHARED_LINK: `https://files.example/report?sig=${randomText(32)}`,
  upstreams: [{ host: 'bank', auth: `shop:${password}` }],
  'app.yaml': `port: 80\ncookie: ${randomHex(40)}\n`,
}
