/** Invented changes. Each has an old value, a new one that a rule must report, and a similar one that none may. */
import type { Json } from '../../../../src/core/signing/index.js'

export type Shape = readonly [
  ruleId: string,
  name: string,
  before: Json,
  harmful: Json,
  harmless: Json,
]

const numbered = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `relay-${at}.example.org`)
const row = (name: string, port: number, zone: string) => ({ name, port, zone })
const rows = [row('ash', 7001, 'north'), row('elm', 7002, 'south'), row('oak', 7003, 'west')]
const shop = { prefix: '/shop/cart', backend: 'cart' }
const help = { prefix: '/help', backend: 'help' }
const rest = { prefix: '/', backend: 'site' }
const ranked = (last: number): Json => [
  { priority: 10, cidr: '10.1.0.0/16', action: 'allow' },
  { priority: 20, cidr: '10.2.0.0/16', action: 'allow' },
  { priority: last, cidr: '0.0.0.0/0', action: 'deny' },
]
const pools = (name: string, used: string): Json => ({
  pools: { [name]: { size: 2 }, slow: { size: 1 } },
  jobs: [{ name: 'mail', pool: used }],
})
const pod = (label: string, selected: string): Json => ({
  labels: { tier: label },
  selector: { tier: selected },
})
const chain = (last: string): Json => ({
  gold: { fallback: 'silver' },
  silver: { fallback: last },
  tin: {},
  lead: {},
})

/** A shape in which one part of the old value is replaced, in two ways. */
function edited(
  ruleId: string,
  name: string,
  before: Json,
  ...[part, harmful, harmless]: readonly [string, string, string]
): Shape {
  const replaced = (by: string) =>
    JSON.parse(JSON.stringify(before).replace(part, () => by)) as Json
  return [ruleId, name, before, replaced(harmful), replaced(harmless)]
}

const refusal = { effect: 'deny', when: { anonymous: true }, expr: 'score > 90' }

export const shapes: readonly Shape[] = [
  ['collection.emptied', 'relays', numbered(3), [], numbered(2)],
  [
    'collection.emptied',
    'route',
    { receivers: ['pager'], silences: ['a'] },
    { receivers: [], silences: ['a'] },
    { receivers: ['pager'], silences: [] },
  ],
  [
    'collection.shrunk',
    'relays',
    numbered(9).join('\n'),
    numbered(3).join('\n'),
    numbered(8).join('\n'),
  ],
  ['collection.multiplied', 'relays', numbered(50), numbered(130), numbered(60)],
  [
    'collection.duplicates',
    'cells',
    rows,
    [...rows, row('fir', 7003, 'east')],
    [...rows, row('fir', 7004, 'east')],
  ],
  ['order.shadowed', 'routes', [shop, help, rest], [shop, rest, help], [help, shop, rest]],
  [
    'order.shadowed',
    'routes',
    [shop, help],
    [{ prefix: '/shop', backend: 'shop' }, shop, help],
    [shop, { prefix: '/shop', backend: 'shop' }, help],
  ],
  ['order.shadowed', 'acl', ranked(900), ranked(5), ranked(500)],
  [
    'order.shadowed',
    'conf',
    'allow 10.1.0.0/16;\ndeny all;\n',
    'deny all;\nallow 10.1.0.0/16;\n',
    'allow 10.3.0.0/16;\ndeny all;\n',
  ],
  [
    'order.fewer-stages',
    'rings',
    ['lab', 'few', 'many', 'rest'],
    ['lab', 'rest'],
    ['lab', 'few', 'rest'],
  ],
  [
    'selection.everything',
    'blocked_paths',
    ['/wp-admin'],
    ['/wp-admin', '/'],
    ['/wp-admin', '/.git'],
  ],
  [
    'selection.broader',
    'policy',
    { selector: { team: 'maps' }, x: 1 },
    { selector: {}, x: 1 },
    { selector: { team: 'mail' }, x: 1 },
  ],
  [
    'selection.broader',
    'sql',
    'UPDATE t SET a = 0 WHERE b = 1 AND c = 2',
    'UPDATE t SET a = 0 WHERE b = 1 OR c = 2',
    'UPDATE t SET a = 0 WHERE b = 1 AND c = 3',
  ],
  [
    'content.blank',
    'shop',
    { currency: 'EUR', note: 'x' },
    { currency: null, note: 'x' },
    { currency: 'EUR', note: '' },
  ],
  ['content.blank', 'pod', 'caps:\n  files: 9\n', 'caps:\nfiles: 9\n', 'caps:\n    files: 9\n'],
  [
    'content.placeholder',
    'api',
    'https://a.example.org/v1',
    'https://a.example.org/undefined',
    'https://a.example.org/v2',
  ],
  [
    'content.placeholder',
    'db',
    { host: 'a1', password: 'x' },
    { host: '${HOST}', password: 'x' },
    { host: 'a1', password: '${PASSWORD}' },
  ],
  ['content.damaged', 'doc', '{"a": 1}', '{"a": 1,}', '{"a": 2}'],
  [
    'content.damaged',
    'doc',
    'a: 1\nb: 2\n',
    'a: 1\n<<<<<<< HEAD\nb: 2\n=======\nb: 3\n>>>>>>> next\n',
    'a: 1\nb: 3\n',
  ],
  ['content.damaged', 'feed', 'one\ntwo\n', '<html><h1>Oops</h1></html>', 'one\ntwo\nthree\n'],
  [
    'removed.safeguard',
    'pod',
    { livenessProbe: { path: '/up' }, colour: 'red' },
    { colour: 'red' },
    { livenessProbe: { path: '/up' } },
  ],
  [
    'removed.safeguard',
    'args',
    ['--max-deletes=5', '--verbose'],
    ['--verbose'],
    ['--max-deletes=5'],
  ],
  ['removed.safeguard', 'client', { timeout: '500ms', a: 1 }, { a: 1 }, { timeout_ms: 500, a: 1 }],
  ['record.misspelt', 'pool', { workers: 4 }, { wrokers: 4 }, { workers: 4, queue: 9 }],
  [
    'record.misplaced',
    'pool',
    { idle: { age: 4, count: 1 } },
    { idle: { count: 1 }, age: 4 },
    { idle: { count: 1, age: 5 } },
  ],
  [
    'record.shape',
    'cells',
    rows,
    [...rows, { name: 'fir', zone: 'east' }],
    [...rows, { ...row('fir', 7004, 'east'), note: 'new' }],
  ],
  ['record.shape', 'countries', ['SE', 'DK'], ['SE', 'DK', false], ['SE', 'DK', 'NO']],
  [
    'target.environment',
    'gateway',
    'https://pay.example.org',
    'https://sandbox.pay.example.org',
    'https://pay2.example.org',
  ],
  ['target.environment', 'cache', 'redis://c1:6379', 'redis://localhost:6379', 'redis://c2:6379'],
  [
    'reference.dangling',
    'work',
    pools('fast', 'fast'),
    pools('quick', 'fast'),
    pools('quick', 'quick'),
  ],
  [
    'reference.dangling',
    'work',
    pools('fast', 'fast'),
    pools('fast', 'rapid'),
    pools('fast', 'slow'),
  ],
  ['reference.mismatch', 'pod', pod('web', 'web'), pod('front', 'web'), pod('front', 'front')],
  ['reference.loop', 'tiers', chain('tin'), chain('gold'), chain('lead')],
  [
    'reference.loop',
    'redirects',
    { '/a': '/b' },
    { '/a': '/b', '/b': '/a' },
    { '/a': '/b', '/b': '/c' },
  ],
  [
    'reference.same-target',
    'db',
    { primary: 'pg1', standby: 'pg2' },
    { primary: 'pg1', standby: 'pg1' },
    { primary: 'pg1', standby: 'pg3' },
  ],
  [
    'lasting.destructive',
    'run',
    'rsync -a in/ out/',
    'rsync -a --delete in/ out/',
    'rsync -az in/ out/',
  ],
  [
    'lasting.identity',
    'consumer',
    'group.id=bills\nclient.id=a\n',
    'group.id=invoices\nclient.id=a\n',
    'group.id=bills\nclient.id=b\n',
  ],
  edited(
    'reference.same-target',
    'moved',
    [{ old: '/jobs', new: '/careers' }],
    '/careers',
    '/jobs',
    '/work',
  ),
  edited(
    'reference.same-target',
    'cdn',
    { host: 'img.shop.org', origin: 's3.shop.org' },
    's3',
    'img',
    'gcs',
  ),
  edited(
    'reference.dangling',
    'themes',
    { active: 'dusk', installed: ['dawn', 'dusk', 'noon'] },
    'dusk',
    'night',
    'noon',
  ),
  edited(
    'reference.dangling',
    'site',
    { domain: 'a.shop.org', names: ['a.shop.org'] },
    '["a.shop',
    '["b.shop',
    '["*.shop',
  ),
  edited('selection.everything', 'blocked', 'spider|crawler', 'crawler', 'crawler|', 'crawler|bot'),
  ...['.*', '^(.+)$', 'bot|spider|', '^/.*', '[\\s\\S]*'].map((all): Shape => [
    'selection.everything',
    'regex',
    '^old$',
    all,
    '^new$',
  ]),
  edited('selection.everything', 'gate', refusal, 'score > 90', 'true', 'score > 95'),
  edited(
    'target.environment',
    'run',
    'ssh deploy.prod.shop.org uptime',
    'prod',
    'staging',
    'prod2',
  ),
  edited(
    'removed.safeguard',
    'unit',
    { restart: 'always', nice: 1 },
    '"restart":"always",',
    '',
    '"restart":"on-failure",',
  ),
  edited('collection.emptied', 'admins', ['maria'], '"maria"', '', '"omar"'),
]
