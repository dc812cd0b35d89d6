/** Writes a Kubernetes ConfigMap. Its data are texts, and nested names are dotted. */
import { badInput } from '../../../../base/failures.js'
import type { RawValue } from '../raw-value.js'
import { cannotHold, leavesOf, placeText, type WrittenPlace } from './places.js'
import { writtenText } from './write-json.js'
import { writeYaml } from './write-yaml.js'

/** Kubernetes sets this limit for names and keys. */
const lengthMax = 253

export function writeConfigMap(tree: RawValue, name: string): string {
  const isLabel = (part: string): boolean => /^[a-z\d]([a-z\d-]*[a-z\d])?$/.test(part)
  if (name.length > lengthMax || !name.split('.').every(isLabel)) {
    throw badInput(
      `"${name}" cannot be the name of a ConfigMap.`,
      'Give it a name of lowercase letters, digits, "-" and ".".',
    )
  }
  const data = [...leavesOf(tree, { format: 'configmap', nameOf: keyOf })].map(
    ([key, { value, place }]) => [key, writtenText('configmap', value, place)] as const,
  )
  return writeYaml(
    new Map<string, RawValue>([
      ['apiVersion', 'v1'],
      ['kind', 'ConfigMap'],
      ['metadata', new Map([['name', name]])],
      ['data', new Map(data)],
    ]),
  )
}

export function keyOf(place: WrittenPlace): string {
  const key = placeText(place, '.')
  if (key.length <= lengthMax && /^(?!\.$|\.\.)[\w.-]+$/.test(key)) return key
  const why = `a key has up to ${lengthMax} ASCII letters, digits, - _ and ., and does not start with ..`
  throw cannotHold('configmap', place, why)
}

/** Makes a ConfigMap's name from the last segment of a path or prefix. */
export function configMapNameOf(path: string): string {
  const last = path.split('/').findLast((segment) => segment !== '') ?? ''
  return (last.toLowerCase().match(/[a-z\d]+/g) ?? ['settings']).join('-')
}
