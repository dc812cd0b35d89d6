/**
 * Debian's programs, each set up as docs/guides/reading-configuration.md or docs/guides/file-agent.md says. Each shows the setting `LABEL` in its
 * answers, so that a customer can see which values a replica runs.
 */
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { distPath } from '../../harness/program.js'
import { askHttp, askRedis, type Answer } from './requests.js'
import { environment } from './supervised.js'

export type ProgramName = 'gunicorn' | 'redis' | 'haproxy' | 'nginx' | 'prometheus'
export type Values = Readonly<Record<string, string | number>>

/** Each host has an address of its own, so all servers can have the same port. */
export const port = 7950
export const prefixOf = (name: ProgramName): string => `/live/${name}/`

export interface Setup {
  readonly start: readonly string[]
  /** A URL. Under `exec`, it can also be a shell command. */
  readonly health: string
  /** With this, the file agent writes the file `conf`. Without it, the program runs under `exec`. */
  readonly file?: {
    readonly template: string
    readonly check: readonly string[]
    readonly reload: readonly string[]
  }
}

interface Program {
  readonly packages: string
  /** A shell command that succeeds if the packages are installed. */
  readonly probe: string
  /** `server` is the address of the database or backend that it calls. */
  readonly firstValues: (server: string) => Values
  readonly setupAt: (host: string) => Setup
  readonly ask: (host: string) => Promise<Answer>
}

const urlAt = (host: string, page = '/'): string => `http://${host}:${port}${page}`
const shell = (line: string): readonly string[] => ['sh', '-c', line]
const applicationPath = path.join(distPath, '..', 'cluster', 'testing', 'outages', 'debian')

const gunicorn: Program = {
  packages: 'gunicorn python3-redis redis-server',
  probe: 'hash gunicorn redis-server redis-cli && /usr/bin/python3 -c "import redis"',
  firstValues: (server) => ({ WEB_CONCURRENCY: 1, DB_HOST: server, DB_PORT: port }),
  setupAt: (host) => ({
    start: [
      'gunicorn',
      `--bind=${host}:${port}`,
      `--pythonpath=${applicationPath}`,
      '--timeout=120',
      'shop',
    ],
    health: urlAt(host),
  }),
  ask: (host) => askHttp(urlAt(host)),
}

const redis: Program = {
  packages: 'redis-server',
  probe: 'hash redis-server redis-cli',
  firstValues: () => ({ PORT: port, MAXMEMORY: '64mb' }),
  setupAt: (host) => ({
    start: shell(
      `exec redis-server --bind ${host} --port $PORT --maxmemory $MAXMEMORY --syslog-ident $LABEL`,
    ),
    health: `redis-cli -e -h ${host} -p $PORT set health 1`,
  }),
  ask: (host) => askRedis(host, port, ['INCR visits', 'CONFIG GET syslog-ident']),
}

const haproxy: Program = {
  packages: 'haproxy',
  probe: 'hash haproxy',
  firstValues: (server) => ({ TIMEOUT: '10s', BACKEND_HOST: server, BACKEND_PORT: port }),
  setupAt: (host) => ({
    start: ['haproxy', '-W', '-f', 'conf', '-p', 'pid'],
    health: urlAt(host),
    file: {
      check: ['haproxy', '-c', '-q', '-f', 'conf'],
      reload: shell('kill -USR2 $(cat pid)'),
      template: `global
  maxconn 100
listen shop
  mode http
  bind ${host}:${port}
  retries 0
  timeout connect 5s
  timeout client 10s
  timeout server {{ /live/haproxy/TIMEOUT }}
  http-response set-header X-Label {{ /live/haproxy/LABEL }}
  server shop {{ /live/haproxy/BACKEND_HOST }}:{{ /live/haproxy/BACKEND_PORT }}
`,
    },
  }),
  ask: (host) => askHttp(urlAt(host)),
}

const nginxCommand = ['nginx', '-e', 'stderr', '-p', '.', '-c', 'conf']
const nginx: Program = {
  packages: 'nginx-light',
  probe: 'hash nginx',
  firstValues: (server) => ({ BACKEND: `${server}:${port}` }),
  setupAt: (host) => ({
    start: nginxCommand,
    health: urlAt(host),
    file: {
      check: [...nginxCommand, '-t', '-q'],
      reload: [...nginxCommand, '-s', 'reload'],
      template: `daemon off;
pid pid;
events {}
http {
  access_log off;
  client_body_temp_path buffers; proxy_temp_path buffers;
  fastcgi_temp_path buffers; uwsgi_temp_path buffers; scgi_temp_path buffers;
  server {
    listen ${host}:${port};
    {{ if /live/nginx/ALSO_LISTEN }}
    listen {{ /live/nginx/ALSO_LISTEN }};
    {{ end }}
    add_header X-Label {{ /live/nginx/LABEL }};
    location / { proxy_pass http://{{ /live/nginx/BACKEND }}; }
  }
}
`,
    },
  }),
  ask: (host) => askHttp(urlAt(host)),
}

const prometheus: Program = {
  packages: 'prometheus',
  probe: 'hash prometheus promtool',
  firstValues: () => ({ SCRAPE_INTERVAL: '15s' }),
  setupAt: (host) => ({
    start: shell(
      `echo $$ >pid; exec prometheus --config.file=conf --storage.tsdb.path=data --web.listen-address=${host}:${port}`,
    ),
    health: urlAt(host, '/-/ready'),
    file: {
      check: ['promtool', 'check', 'config', 'conf'],
      reload: shell('kill -HUP $(cat pid)'),
      template: `global:
  scrape_interval: {{ /live/prometheus/SCRAPE_INTERVAL }}
  scrape_timeout: 10s
  external_labels:
    label: {{ /live/prometheus/LABEL }}
`,
    },
  }),
  ask: (host) => askHttp(urlAt(host, '/api/v1/status/config')),
}

export const programs: Readonly<Record<ProgramName, Program>> = {
  gunicorn,
  redis,
  haproxy,
  nginx,
  prometheus,
}

/** Returns the Debian packages that the program needs, unless they are all installed. */
export function findMissingPackages(name: ProgramName): string | undefined {
  const { probe, packages } = programs[name]
  return spawnSync('sh', ['-c', probe], { env: environment }).status === 0 ? undefined : packages
}
