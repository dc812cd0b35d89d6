/** Recognises `helm upgrade NAME CHART` in a plan's reload command. */
import path from 'node:path'
import type { EngineName, EnginePlan, Reload } from '../../../file-agent/index.js'

export interface HelmCommand {
  /** The name of Helm's release. */
  readonly name: string
  /** The parameters with which the same program prints Helm's last record of that release. */
  readonly query: readonly string[]
}

const connection = /^(-n|--namespace|--kube)/
const takesValue =
  /^(-[nflo]|--(namespace|kubeconfig|kube-(?!insecure)[a-z-]+|timeout|values|set[a-z-]*|version|history-max|description|labels|output|post-renderer[a-z-]*|server-side|burst-limit|qps))$/

/** Returns null for any other command, such as a script. */
export function helmCommandOf({ program, parameters }: Reload): HelmCommand | null {
  // A program such as env may come first.
  const start = [program, ...parameters].findIndex((word) => /^helm\d*$/.test(path.basename(word)))
  if (start < 0) return null
  const query = parameters.slice(0, start)
  const rest = parameters.slice(start)
  const operands: string[] = []
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [value] = takesValue.test(word) ? rest.splice(0, 1) : []
    if (!word.startsWith('-')) operands.push(word)
    if (!connection.test(word)) continue
    query.push(word)
    if (value !== undefined) query.push(value)
  }
  const [verb, name = ''] = operands
  if (verb !== 'upgrade' || operands.length !== 3) return null
  return { name, query: [...query, 'get', 'metadata', name, '--output=json'] }
}

export function engineOf({ name, reload }: EnginePlan): EngineName | undefined {
  return name ?? (reload !== undefined && helmCommandOf(reload) !== null ? 'helm' : undefined)
}
