/**
 * Starts a command with the variables and arguments that this process was given, byte for byte. Node passes on only UTF-8,
 * so a shell makes the other bytes. A shell in turn drops or rewrites some variables, so `env` sets those after it. Each
 * replaces itself by the next, and no value appears on a command line, where every user could read it.
 */
import { isUtf8 } from 'node:buffer'
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'

export interface ExactCommand {
  readonly words: readonly string[]
  readonly variables: Readonly<NodeJS.ProcessEnv>
}

const setByShells = [
  'PWD',
  'OLDPWD',
  'SHLVL',
  '_',
  'IFS',
  'OPTIND',
  'PPID',
  'LINENO',
  'PS1',
  'PS2',
  'PS4',
]
/** An escaped byte takes five, and a variable holds 128 KiB. */
const pieceBytes = 16_384

const isShellName = (name: string): boolean => /^[A-Za-z_]\w*$/.test(name)
const nameOf = (entry: Buffer): Buffer => entry.subarray(0, Math.max(0, entry.indexOf('=')))

/** The words that run a line of shell. dash would keep variables such as `spring.profiles.active` from it. */
export function shellWords(line: string, variables: ExactCommand['variables']): readonly string[] {
  return Object.keys(variables).every(isShellName) || !existsSync('/bin/bash')
    ? ['/bin/sh', '-c', line]
    : ['/bin/bash', '--posix', '--norc', '-O', 'xpg_echo', '-c', line]
}

/** Returns what to give to `spawn`. `steps` are run by a shell that then becomes the command. */
export function exactCommand(command: ExactCommand, steps: readonly string[] = []): ExactCommand {
  const entries = lostEntries(command.variables)
  const words = originalWords(command.words)
  const hasLostWords = words.some((word) => !isUtf8(word))
  if ((steps.length + entries.length === 0 && !hasLostWords) || !existsSync('/bin/sh'))
    return command

  const script = new Script(command.variables, steps)
  const given = hasLostWords
    ? words.map((word, at) => (isUtf8(word) ? `"\${${at + 1}}"` : `"$${script.decode(word)}"`))
    : ['"$@"']
  const setter = canEnvExpand() ? script.setByEnv(entries) : script.setByShell(entries)
  // `env` would take a program with "=" in its path for a variable.
  const runner = setter !== '' && command.words[0]?.includes('=') === true ? 'nice -n 0' : ''
  const text = [...script.steps, `exec ${setter} ${runner} ${given.join(' ')}`].join('; ')
  return {
    words: ['/bin/sh', '-c', text, 'countersign', ...command.words],
    variables: Object.fromEntries(script.variables),
  }
}

class Script {
  readonly variables: Map<string, string | undefined>
  readonly steps: string[]
  #names = 0

  constructor(variables: ExactCommand['variables'], steps: readonly string[]) {
    this.variables = new Map(Object.entries(variables))
    this.steps = [...steps]
  }

  /** Returns the name of a shell variable that will hold these bytes. */
  decode(bytes: Buffer): string {
    const pieces: string[] = []
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      const piece = bytes.toString('latin1', at, at + pieceBytes)
      pieces.push(
        this.#carry(
          piece.replace(/[\\\x80-\xff]/g, (one) => `\\0${one.charCodeAt(0).toString(8)}`),
        ),
      )
    }
    const name = this.#newName()
    // The x keeps line ends at the end of the value.
    this.steps.push(
      `${name}=$(printf %b ${pieces.map((piece) => `"$${piece}"`).join(' ')} x)`,
      `${name}=\${${name}%x}`,
      `unset ${pieces.join(' ')}`,
    )
    return name
  }

  /** Returns the call of `env` that sets these entries, and all that a shell would not pass on as they are. */
  setByEnv(entries: readonly Buffer[]): string {
    for (const entry of entries) this.variables.delete(nameOf(entry).toString())
    const carriers = entries.map((entry) => this.decode(entry))
    if (carriers.length > 0) this.steps.push(`export ${carriers.join(' ')}`)
    for (const [name, text] of [...this.variables]) {
      if (text === undefined || (isShellName(name) && !setByShells.includes(name))) continue
      this.variables.delete(name)
      carriers.push(this.#carry(`${name}=${text}`))
    }
    const unset = [...setByShells, ...carriers].map((name) => `-u${name}`)
    return `/usr/bin/env -S '${[...unset, '--', ...carriers.map((name) => `\${${name}}`)].join(' ')}'`
  }

  /** For BusyBox, whose `env` cannot expand variables, and whose shell passes on every name. */
  setByShell(entries: readonly Buffer[]): '' {
    for (const entry of entries.filter((one) => isShellName(nameOf(one).toString()))) {
      const name = this.decode(entry)
      this.steps.push(`export "$${name}"`)
    }
    return ''
  }

  #carry(text: string): string {
    const name = this.#newName()
    this.variables.set(name, text)
    return name
  }

  #newName(): string {
    while (this.variables.has(`_CS${this.#names}`)) this.#names += 1
    return `_CS${this.#names++}`
  }
}

let canExpand: boolean | undefined

function canEnvExpand(): boolean {
  const how = { env: { A: 'a.b=c' }, encoding: 'utf8' } as const
  return (canExpand ??= spawnSync('/usr/bin/env', ['-S', '-uA -- ${A}'], how).stdout === 'a.b=c\n')
}

let unreadable: readonly Buffer[] | undefined

/** The inherited entries that Node has altered or left out, unless a setting has replaced them. */
function lostEntries(variables: ExactCommand['variables']): readonly Buffer[] {
  // Node cannot look up a name that is a number, or is not UTF-8.
  const isHidden = (name: Buffer): boolean => !isUtf8(name) || /^\d+$/.test(name.toString())
  unreadable ??= readOwn('environ').filter((entry) => !isUtf8(entry) || isHidden(nameOf(entry)))
  return unreadable.filter((entry) => {
    const name = nameOf(entry).toString()
    const text = variables[name]
    return text === undefined ? isHidden(nameOf(entry)) : `${name}=${text}` === entry.toString()
  })
}

/** Different bytes can give the same text, so a word is first looked for at its place from the end. */
function originalWords(words: readonly string[]): readonly Buffer[] {
  const own = words.some((word) => word.includes('\ufffd')) ? readOwn('cmdline') : []
  return words.map((word, at) => {
    const isIt = (one: Buffer | undefined): boolean => one?.toString() === word
    return [own.at(at - words.length)].find(isIt) ?? own.find(isIt) ?? Buffer.from(word)
  })
}

/** Only Linux tells. */
function readOwn(file: 'environ' | 'cmdline'): readonly Buffer[] {
  try {
    const texts = readFileSync(`/proc/self/${file}`, 'latin1').split('\0').slice(0, -1)
    return texts.map((text) => Buffer.from(text, 'latin1'))
  } catch {
    return []
  }
}
