/** The text of the file that an engine reads. */
import { tryParseJson } from '../../../../base/parse-json.js'
import { isObject, membersOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import { at, keyOf, stepsOf } from '../objects.js'

const heading = '---\n# Written by countersign agent. Do not edit.\n'

/** Helm would run `{{` and delete `<no value>`. YAML forbids the other characters, or reads them as line breaks. */
const misread = /\{(?=\{)|<(?=no value>)|[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g

/** Each document is JSON, which means the same to every reader of YAML. */
export function manifestText(objects: readonly JsonObject[]): string {
  const escaped = (found: string): string =>
    `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`
  const documents = stepsOf(objects)
    .flat()
    .map((object) => JSON.stringify(object, null, 2).replace(misread, escaped))
  return documents.map((text) => `${heading}${text}\n`).join('')
}

/** The inverse of `manifestText`. It leaves out the documents that it cannot read. */
export function objectsInText(text: string): readonly JsonObject[] {
  // eslint-disable-next-line local/no-sentence-matching -- The heading is part of the file's format.
  return text
    .split(heading)
    .map((one) => tryParseJson(one))
    .filter(isObject) as JsonObject[]
}

/** kustomize writes these without an escape, and then reads its own text as YAML. */
const lostCharacter = /[\u007f-\u009f\ufffe\uffff]/
/** kustomize drops the quotes around the name of an annotation, and fails if YAML then reads no string. */
const noString =
  /^(true|True|TRUE|false|False|FALSE|null|Null|NULL|\d[\d_]*(\.[\d_]*)?([eE]-?\d+)?|0[xX][\da-fA-F_]+|0[oO][0-7_]+|0[bB][01_]+|\d{4}-\d\d?-\d\d?)$/

/** Names the first object that kustomize would alter or fail on, however it is written. */
export function kustomizeFault(objects: readonly JsonObject[]): string | null {
  for (const object of objects) {
    const code = lostCharacter.exec(JSON.stringify(object))?.[0].charCodeAt(0)
    if (code !== undefined) {
      const name = `U+${code.toString(16).toUpperCase().padStart(4, '0')}`
      return `${keyOf(object)} has the character ${name}, which kustomize cannot pass on. Approve a release without it. A ConfigMap can hold it in binaryData`
    }
    const name = Object.keys(membersOf(at(object, 'metadata', 'annotations'))).find((one) =>
      noString.test(one),
    )
    if (name !== undefined) {
      return `${keyOf(object)} has an annotation named ${name}, which kustomize cannot pass on. Approve a release that names it otherwise`
    }
  }
  return null
}
