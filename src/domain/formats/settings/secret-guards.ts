/** Approvers see only the path of a secret. These guards keep its content from becoming more than that one setting. */
import type { CountersignError } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { canRunCode } from './code-names.js'
import type { RawValue } from './raw-value.js'
import { Undeliverable } from './undeliverable.js'
import { Unwritable } from './write/places.js'
import { placedVariablesOf, variablesOf } from './write/write-env.js'

/** What a reader has made of a sealed value. */
export type GuardedSecret =
  | { readonly kind: 'opened'; readonly isStandIn?: true }
  | { readonly kind: 'binary'; readonly bytes: Uint8Array }
  | { readonly kind: 'closed'; readonly why: CountersignError; readonly mayLackIdentity?: boolean }

/** The sealed values by their paths. */
export type Secrets = ReadonlyMap<string, GuardedSecret>

type Values = ReadonlyMap<string, Json>

/** A service would take the ciphertext for its setting. */
export function requireText(path: string, secret: GuardedSecret): void {
  if (secret.kind === 'opened') return
  if (secret.kind === 'closed') {
    throw new Undeliverable(secret.why, { paths: [path], mayLackIdentity: secret.mayLackIdentity })
  }
  const why = badInput(
    `The secret at ${path} is not UTF-8 text.`,
    'Encode it as base64 and seal it again, or move it out of this prefix and let the file agent write it to a file of its own.',
  )
  throw new Undeliverable(why, { paths: [path] })
}

/** Returns the texts and numbers in an opened value. Any of them may be the secret. */
export function textsIn(value: Json): readonly string[] {
  if (typeof value === 'string' || typeof value === 'number') return [String(value)]
  if (typeof value !== 'object' || value === null) return []
  return Object.values(value as Readonly<Record<string, Json>>).flatMap(textsIn)
}

/** Only some readers take an indented line as part of a value. Others would get a setting that no approver has seen. */
export function refuseHiddenLines(
  { file, text }: { readonly file: string; readonly text: string },
  path: string,
  values: Values,
): void {
  // MySQL takes a name alone as a switch. The end of base64 is no assignment.
  const setting = file.endsWith('.cnf') ? /./ : /^[[!]|^(?!(?:[A-Za-z\d+/=]{4})+$).*=|=[^=]/
  const lines = textsIn(values.get(path) ?? null).flatMap((one) => one.split('\n').slice(1))
  if (values.get(path) === text) return
  if (!lines.some((line) => setting.test(line) && text.includes(`\n    ${line}`))) return
  const why = badInput(
    `The secret at ${path} has a further line that a reader of INI may take for a setting.`,
    'Seal it as one line, or write it to a file of its own.',
  )
  throw new Undeliverable(why, { paths: [path] })
}

/** A file of variables may name one that runs code, but only if approvers could see that name. */
export function refuseHiddenNames(
  opened: readonly string[],
  values: Values,
  treeIn: (values: Values) => RawValue,
): void {
  const mappings = new Set(opened.filter((path) => isObject(values.get(path))))
  if (mappings.size === 0) return
  const seen = variablesOf(treeIn(new Map([...values].filter(([path]) => !mappings.has(path)))))
  const hidden = placedVariablesOf(treeIn(values)).find(
    ({ name }) => canRunCode(name) && !seen.has(name),
  )
  if (hidden === undefined) return
  const why = badInput(
    `A sealed mapping holds the variable ${hidden.name}, which can make a program run other code. No approver has seen that name.`,
    `Take it out of the mapping, and propose ${hidden.name} as a setting of its own.`,
  )
  throw new Unwritable(why, [hidden.place])
}
