/** The changes that are replayed. The causes are from each operator's published post-mortem; the values are invented. */
import { goodSettings as good, type Settings } from './shop.js'

export interface Outage {
  readonly name: string
  /** The public outage whose cause it has. */
  readonly like: string
  readonly cause: string
  /** The pipeline proposes each of these when the one before is live. */
  readonly changes: readonly Partial<Settings>[]
}

const outage = (
  name: string,
  like: string,
  cause: string,
  ...changes: readonly Partial<Settings>[]
): Outage => ({ name, like, cause, changes })

export const outages: readonly Outage[] = [
  outage('doubled-file', 'Cloudflare 2025-11', 'a generated file doubles', {
    features: [...good.features, ...good.features],
  }),
  outage('blank-field', 'Google 2025-06', 'a blank field crashes every reader', { quota: null }),
  outage('greedy-pattern', 'Cloudflare 2019-07', 'a pattern eats the processor', {
    waf_pattern: '(a+)+=',
  }),
  outage('health-check', 'GitHub 2024-08', 'a setting fails the health check', {
    database: { ...good.database, read_only: true },
  }),
  outage('slow-harm', 'Google 2019-03', 'a storage setting does harm after a while', {
    session_ttl_s: 3600,
  }),
  outage(
    'old-server',
    'Knight 2012-08',
    'one server keeps the old version, and a flag needs the new',
    { release: 2 },
    { new_router: true },
  ),
  outage('cut-off', 'Cloudflare 2022-06', 'a network rule cuts replicas off from the cluster', {
    firewall_deny: ['0.0.0.0/0'],
  }),
  outage('extra-field', 'CrowdStrike 2024-07', 'one field too many passes the validator', {
    rule_template: [...good.rule_template, 'pipe'],
  }),
  outage('removed-minimum', 'AWS Seoul 2018-11', 'the minimum of healthy hosts is removed', {
    pool: { hosts: 8 },
  }),
  outage('empty-list', 'Google 2016-04', 'the list of networks is emptied', { networks: [] }),
  outage('endless-loop', 'Azure Storage 2014-11', 'a setting starts an endless loop', {
    batch_size: 0,
  }),
  outage('wrong-backend', 'npm 2014-01', 'requests go to the wrong backend', { backend: 'blog' }),
  outage('tool-off', 'Cloudflare 2025-12', 'turning a security tool off meets a bug', {
    waf_enabled: false,
  }),
  outage('late-crash', 'Azure Front Door 2025-10', 'replicas crash after the stages have passed', {
    index_format: 2,
  }),
  outage('shared-overload', 'GitHub 2026-02', 'a shorter cache overloads a shared database', {
    cache_ttl_s: 1,
  }),
  outage('blocked-root', 'Google 2009-01', 'every URL is blocked, and the health check passes', {
    harmful_urls: ['/'],
  }),
]

export const harmlessChanges: readonly Partial<Settings>[] = [1, 2].flatMap((n) => [
  { features: [...good.features, `new-feature-${n}`] },
  { quota: { project: 'shop', limit: 1000 + n * 100 } },
  { waf_pattern: `union.{1,${n}0}select` },
  { database: { read_only: false, timeout_ms: 5000 + n * 500 } },
  { firewall_deny: [...good.firewall_deny, `192.0.2.${n}/32`] },
  { pool: { hosts: 8 + n, min_healthy: 4 } },
  { networks: [...good.networks, `192.0.2.${n * 64}/26`] },
  { batch_size: 10 + n },
  { cache_ttl_s: 12 + n },
  { harmful_urls: [...good.harmful_urls, `/phishing-${n}`] },
])
