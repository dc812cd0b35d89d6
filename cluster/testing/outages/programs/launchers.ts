/** How each program is run as a replica. None of them knows of Countersign. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { distPath, programPath } from '../../harness/program.js'
import type { Service } from './stories.js'

export const sitePath = path.join(
  distPath,
  '..',
  'cluster',
  'testing',
  'outages',
  'programs',
  'site',
)

export interface Place {
  readonly directory: string
  readonly keyFile: string
  readonly prefix: string
  readonly name: string
  readonly host: string
  readonly port: number
}

export function findMissingTool({ program }: Service): string | undefined {
  const tools = { node: ['npm'], python: ['python3'], nginx: ['nginx', 'curl'], store: [] }[program]
  return tools.find((tool) => spawnSync('sh', ['-c', `command -v ${tool}`]).status !== 0)
}

/** Returns the replica's command, and writes the files that it needs. */
export function prepareReplica({ program, hasHealth }: Service, place: Place): readonly string[] {
  const { directory, keyFile, prefix, name, host, port } = place
  const url = `http://${host}:${port}/`
  const as = [
    `--dir=${directory}`,
    '--as=shop',
    `--key=${keyFile}`,
    `--replica=${name}`,
    '--timeout=2m',
  ]
  const countersign = [process.execPath, programPath]
  if (program !== 'nginx') {
    const health = hasHealth ? [`--health=${url}`] : []
    const start = {
      node: [...health, '--', 'npm', 'start'],
      python: [...health, '--', 'sh', 'start.sh'],
      store: [`--health=${url}health`, '--', process.execPath, 'store.js'],
    }[program]
    return [...countersign, 'exec', prefix, ...as, ...start]
  }
  const folder = path.join(directory, 'units', name)
  const nginx = 'nginx -p "$PWD" -c nginx.conf -e stderr'
  const plan = {
    service: 'shop',
    files: [{ template: 'template', to: 'nginx.conf' }],
    reload: ['sh', '-c', `if [ -s pid ]; then ${nginx} -s reload; fi`],
    health: ['curl', '-fsS', '--noproxy', '*', '-o', '/dev/null', url],
  }
  mkdirSync(folder, { recursive: true })
  writeFileSync(path.join(folder, 'template'), nginxTemplate(place))
  writeFileSync(path.join(folder, 'plan.yaml'), JSON.stringify(plan))
  const beside = `cd "$0"; (until [ -e nginx.conf ]; do sleep 0.2; done; exec ${nginx}) & exec "$@"`
  return ['sh', '-c', beside, folder, ...countersign, 'agent', 'plan.yaml', ...as]
}

function nginxTemplate({ prefix, host, port }: Place): string {
  const buffers = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  return `daemon off;
pid pid;
worker_processes {{ ${prefix}WORKERS }};
events {}
http {
  access_log off;
  ${buffers.map((name) => `${name}_temp_path buffers;`).join(' ')}
  server {
    listen ${host}:${port};
    {{ each ${prefix} }}
    add_header X-{{ name }} "{{ value }}";
    {{ end }}
    set $backend {{ ${prefix}BACKEND }};
    if ($backend != shop) { return 502; }
    return 200;
  }
}
`
}
