/** Tells what a program does with a path, from the name of the setting and the name of the file. */
import path from 'node:path'
import { credentialKindOf, wordsOf, type CredentialKind } from '../../made-up/index.js'
import type { ReadWord } from './read-words.js'

/** A program creates a `written` file, such as a socket. An `input` is any other file that it may read. */
export type PathRole =
  | { readonly role: 'log' | 'written' | 'folder' | 'include' | 'input' }
  | { readonly role: 'credential'; readonly kind: CredentialKind }

export type NamedPath = PathRole & {
  readonly path: string
  /** True if relative paths may start in this folder. */
  readonly isBase: boolean
}

export const configurationFile = /(\.(conf|cfg|cnf|ini|ya?ml|toml|properties)|_config)$/
const systemFolder = /^\/(etc|var|run|srv|opt|mnt|tmp|home|usr|data)\//
/** These settings take the path of a URL. */
const urlSetting =
  /\b(location|rewrite|return|redirect|url|uri|route|try files|error page|index|httpchk|http request|metrics path|path (beg|end)|match)\b/

export function pathIn(word: ReadWord): NamedPath | undefined {
  const text = word.text.replace(
    /^(\w+:\/\/)?unix[:@](\/\/(?=\/))?|^(file|sqlite):(\/\/)?|^:(?=\/)/,
    '',
  )
  if (!/^[\p{L}\d_./*][\p{L}\d_./*@+~%${}-]*$/u.test(text) || urlSetting.test(word.setting))
    return undefined
  // In `-h hostkey`, only the name of the file says what it is.
  if (word.label.length === 1 && text.endsWith('key'))
    return { role: 'credential', kind: 'key', path: text, isBase: false }
  const isPathLike = /\/|\.[a-z]/i.test(text) || /\b(file|dir|directory|include)$/.test(word.label)
  if (!isPathLike || /^(std(out|err)|off|none|null|syslog)$/.test(text)) return undefined
  const role = roleOf(text, word)
  const isBase =
    role?.role === 'folder' &&
    /\b(base|server root)$|^(dir|directory|data directory)$/.test(word.label)
  return role && { ...role, path: text, isBase }
}

function roleOf(text: string, { setting, label }: ReadWord): PathRole | undefined {
  const name = path.basename(text)
  if (/\b(include\w*|import|crt list)\b/.test(label) || configurationFile.test(name))
    return { role: 'include' }
  if (
    /\b(dir|directory|directories|folder|root|chroot|home|tmp|base|(temp|cache|data|storage|tsdb|db|ca) path)$|^path (data|logs)$/.test(
      label,
    )
  )
    return { role: 'folder' }
  if (/[._]log$/.test(name) || (/log( file| path| dest)?$/.test(setting) && text.includes('/')))
    return { role: 'log' }
  if (
    /\.(pid|sock|socket|lock|db|sqlite3?|rdb|aof|state)$/.test(name) ||
    /\b(pid|\w*socket|lock)\b/.test(label)
  )
    return { role: 'written' }
  const kind = credentialAt(text, label)
  if (kind !== undefined) return { role: 'credential', kind }
  if (
    systemFolder.test(text) &&
    (text.endsWith('/') || /^\/(var\/(lib|cache|log|spool)|data|mnt)\/[^.]+$/.test(text)) &&
    !/file/.test(label)
  )
    return { role: 'folder' }
  return systemFolder.test(text) || /\b(files?|filename|module|\w*store)\b/.test(label)
    ? { role: 'input' }
    : undefined
}

export function credentialAt(file: string, label = ''): CredentialKind | undefined {
  // No stand-in would have the form of these.
  if (/\.(json|p12|pfx|jks|der|pub|so|html?)$|[*%$]/.test(file)) return undefined
  const hasEnding = /\.(pem|crt|cer|key|crl|htpasswd|token)$|_key$/.test(file)
  if (!hasEnding && !/^\.{0,2}\//.test(file) && !/\b(file|path|crt)$/.test(label)) return undefined
  const isMounted = /^\/(var\/)?run\/secrets\//.test(file)
  const byName =
    hasEnding || isMounted || /\bfile$/.test(label)
      ? credentialKindOf(wordsOf(path.basename(file)))
      : undefined
  return credentialKindOf(label) ?? byName ?? (isMounted ? 'token' : undefined)
}
