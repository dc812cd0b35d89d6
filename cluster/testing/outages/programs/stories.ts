/** What is replayed on unmodified programs. Each story has a new service, which begins with an import. */

export interface Service {
  /** `store` stays up and passes its health check, so only its requests show harm. */
  readonly program: 'node' | 'python' | 'nginx' | 'store'
  /** `exec` gets `--health`. The file agent always has a health command. */
  readonly hasHealth?: true
  /** The supervisor stops a replica that hangs. */
  readonly hasProbe?: true
  /** A replica has a new name at each start. */
  readonly isRenamed?: true
  readonly warmUpS?: number
}

export interface Story extends Service {
  readonly name: string
  readonly what: string
  /** How many harmless changes follow the import, close together. */
  readonly harmless?: number
  /** How long the replicas serve before the changes, if not for their program's usual time. */
  readonly pastMs?: number
  readonly bad?: Readonly<Record<string, string>>
  /** What happens during the story's last rollout. */
  readonly meanwhile?: 'deployment' | 'scale-down' | 'harmless change'
}

export const firstValues = ({ warmUpS = 0 }: Service): string =>
  `WORKERS=1\nBACKEND=shop\nDATABASE_URL=postgres://db.invalid/shop\nWARM_UP_S=${warmUpS}\n`

// prettier-ignore
export const stories: readonly Story[] = [
  { name: 'crash-loop', what: 'a bad URL crashes each start',
    program: 'node', bad: { DATABASE_URL: 'db' } },
  { name: 'clean-exit', what: 'without workers, it exits with 0',
    program: 'node', bad: { WORKERS: '0' } },
  { name: 'never-healthy', what: 'it starts, and never passes `--health`',
    program: 'node', hasHealth: true, bad: { BACKEND: 'blog' } },
  { name: 'probed-hang', what: 'it hangs, and a probe replaces it under a new name',
    program: 'python', hasProbe: true, isRenamed: true, bad: { WORKERS: '0' } },
  { name: 'new-names', what: 'a crash loop, with a new name at each start',
    program: 'python', isRenamed: true, bad: { WORKERS: 'many' } },
  { name: 'bad-in-deployment', what: 'a crash during a rolling deployment',
    program: 'python', isRenamed: true, bad: { WORKERS: '-1' }, meanwhile: 'deployment' },
  { name: 'slow-start', what: 'a crash at the end of a start of 4 s',
    program: 'python', hasHealth: true, warmUpS: 4, harmless: 1, bad: { WORKERS: '-1' } },
  { name: 'bad-then-harmless', what: 'a harmless change right after a crashing one',
    program: 'python', hasHealth: true, warmUpS: 2, bad: { WORKERS: '-1' }, meanwhile: 'harmless change' },
  { name: 'bad-directive', what: 'a directive is invalid',
    program: 'nginx', harmless: 10, bad: { WORKERS: 'many' } },
  { name: 'bad-gateway', what: 'it reloads, and answers 502',
    program: 'nginx', harmless: 10, bad: { BACKEND: 'blog' } },
  { name: 'restarts', what: 'harmless changes',
    program: 'node', hasHealth: true, harmless: 3 },
  { name: 'deployment', what: 'harmless changes during a rolling deployment',
    program: 'python', hasHealth: true, isRenamed: true, harmless: 6, meanwhile: 'deployment' },
  { name: 'scale-down', what: 'harmless changes while half of the replicas are stopped',
    program: 'python', hasHealth: true, harmless: 6, meanwhile: 'scale-down' },
  { name: 'broken-checkout', what: 'one request in five is a checkout, which fails (Amazon 2026-03, Cloudflare 2025-12, Heroku)',
    program: 'store', bad: { CHECKOUT: 'new' } },
  { name: 'other-backend', what: 'every request goes to the wrong backend (npm 2014-01, Google 2014-01)',
    program: 'store', bad: { BACKEND: 'blog' } },
  { name: 'dropped-header', what: 'one request in twenty needs a header that is dropped (Cloudflare 2022-10)',
    program: 'store', bad: { FORWARD: 'some' } },
  { name: 'dropped-header-later', what: 'the same, on replicas that have served for five minutes',
    program: 'store', pastMs: 300_000, bad: { FORWARD: 'some' } },
  { name: 'slow-pattern', what: 'a pattern makes each answer take a second (Cloudflare 2019-07)',
    program: 'store', bad: { PATTERN: '.*(?:.*=.*)' } },
  { name: 'short-cache', what: 'a shorter cache overloads a shared database once most replicas have it (GitHub 2026-02)',
    program: 'store', bad: { CACHE_TTL: '1' } },
  { name: 'wrong-link', what: 'answers have a wrong download URL, and the status 200 (crates.io 2023-07)',
    program: 'store', bad: { DOWNLOADS: '/files' } },
  { name: 'blank-token', what: 'a token is blank, so every request gets the status 403 (Cloudflare 2023-01)',
    program: 'store', bad: { TOKEN: '' } },
  { name: 'blocked-balancer', what: 'a firewall drops all requests before they are counted (Stack Exchange 2014-08)',
    program: 'store', bad: { BLOCKED: 'balancer' } },
]
