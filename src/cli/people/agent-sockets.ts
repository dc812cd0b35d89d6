/** Where the user's ssh-agents listen. Password managers are usually named only by `IdentityAgent` in ssh's configuration. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'

type Variables = Readonly<Record<string, string | undefined>>

/** The agent of OpenSSH for Windows, which password managers there also answer on. */
const windowsPipe = '\\\\.\\pipe\\openssh-ssh-agent'

/**
 * Returns the sockets in the order in which to ask them. `IdentityAgent` counts under any `Host`, because a key is
 * looked for without a host. An empty `SSH_AUTH_SOCK` turns all agents off.
 */
export function agentSockets(variables: Variables, platform: string = process.platform): string[] {
  const usual = variables['SSH_AUTH_SOCK']
  if (usual === '') return []
  const isWindows = platform === 'win32'
  const home = (isWindows ? variables['USERPROFILE'] : undefined) ?? variables['HOME']
  const configured = home === undefined ? [] : identityAgents(home, variables)
  const all = [usual ?? [], configured, isWindows ? windowsPipe : []].flat()
  return [...new Set(all)]
}

function identityAgents(home: string, variables: Variables): string[] {
  const folder = path.join(home, '.ssh')
  const seen = new Set<string>()
  const inHome = (value: string): string => value.replace(/^(?:~|%d)(?=[/\\])/, () => home)
  const agentsIn = (file: string): string[] => {
    if (seen.has(file)) return []
    seen.add(file)
    return linesOf(file).flatMap((line) => {
      const [, keyword = '', rest = ''] = /^\s*(\w+)[\s=]+(.*)$/.exec(line) ?? []
      const values = wordsOf(rest).map(inHome)
      switch (keyword.toLowerCase()) {
        case 'include':
          return values.flatMap((each) => filesOf(path.resolve(folder, each))).flatMap(agentsIn)
        case 'identityagent':
          return socketOf(values[0] ?? '', variables) ?? []
        default:
          return []
      }
    })
  }
  return agentsIn(path.join(folder, 'config'))
}

/** Returns undefined for `none`, `SSH_AUTH_SOCK`, and a path that depends on the host. */
function socketOf(value: string, variables: Variables): string | undefined {
  const socket = value.replace(
    /^\$(\w+)$|\$\{(\w+)\}/g,
    (whole, bare?: string, braced?: string) => variables[bare ?? braced ?? ''] ?? whole,
  )
  return /^(?:[/\\]|[a-z]:)/i.test(socket) && !/%|\$\{/.test(socket) ? socket : undefined
}

/** Splits at spaces that are neither quoted nor escaped, up to a comment. */
function wordsOf(text: string): string[] {
  const words = [...text.matchAll(/"([^"]*)"|'([^']*)'|#.*|((?:\\ |\S)+)/g)]
  return words.flatMap(
    ([, double, single, bare]) => double ?? single ?? bare?.replaceAll('\\ ', ' ') ?? [],
  )
}

/** Expands `*` in the last part of a path. */
function filesOf(pattern: string): string[] {
  const folder = path.dirname(pattern)
  const name = path.basename(pattern)
  if (!name.includes('*')) return [pattern]
  const wanted = new RegExp(`^${name.replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}$`)
  try {
    const names = readdirSync(folder).filter((each) => wanted.test(each))
    return names.sort().map((each) => path.join(folder, each))
  } catch {
    return []
  }
}

/** A configuration that cannot be read names no agent. */
function linesOf(file: string): string[] {
  try {
    return statSync(file).isFile() ? readFileSync(file, 'utf8').split(/\r?\n/) : []
  } catch {
    return []
  }
}
