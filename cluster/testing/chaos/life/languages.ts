/** Prepares the services in Python and Go, with the packages that the tests of these clients need. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { distPath } from '../../harness/program.js'
import { NotExercised } from '../run.js'

const ownClients = path.join(distPath, '../proto/clients')
const services = path.join(distPath, '../cluster/testing/chaos/life/services')

/** Debian's packages are for /usr/bin/python3, which need not be the first one on the PATH. */
export function pythonCommand(
  clients = ownClients,
  source = path.join(services, 'service.py'),
): readonly string[] {
  const python = [process.env['PYTHON'] ?? 'python3', '/usr/bin/python3'].find(
    (one) => spawnSync(one, ['-c', 'import cryptography, google.protobuf, grpc']).status === 0,
  )
  if (python === undefined) throw lacking('python')
  return ['env', `PYTHONPATH=${clients}/python`, python, '-B', source]
}

/** Builds the service in `folder`. Debian installs libraries as a GOPATH, not as modules. */
export function goCommand(
  folder: string,
  clients = ownClients,
  source = path.join(services, 'service.go'),
): readonly string[] {
  const GOPATH = `${folder}:/usr/share/gocode`
  const env = { ...process.env, GO111MODULE: 'off', GOFLAGS: '', GOPATH }
  if (spawnSync('go', ['list', 'google.golang.org/grpc'], { env }).status !== 0) throw lacking('go')
  mkdirSync(path.join(folder, 'src/example.com'), { recursive: true })
  symlinkSync(path.join(clients, 'go'), path.join(folder, 'src/example.com/countersign'))
  const program = path.join(folder, 'service')
  const built = spawnSync('go', ['build', '-o', program, source], {
    env,
  })
  if (built.status !== 0) throw new Error(built.stderr.toString())
  return [program]
}

function lacking(language: string): NotExercised {
  return new NotExercised(`it needs the packages of proto/clients/${language}/README.md#tests`)
}
