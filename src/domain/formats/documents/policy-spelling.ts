/** Converts what people may write in a policy file to the one form that is proposed, shown and signed. */
import { badInput } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { windowAsSigned } from './policy-windows.js'

/** Anything malformed stays as it is for the policy decoder, which reports its position. */
export function policyAsSigned(document: Json): Json {
  return withList(document, 'rules', (rule) => {
    const signed = withStages(
      withList(withList(rule, 'ticket', ticketPrefix), 'windows', windowAsSigned),
    )
    return [withField(signed, 'risk', (risk) => ['medium', 'high'].reduce(withTier, risk))]
  })
}

/** A URL may contain `*`, so the nodes would accept a prefix that was meant as a glob, and then refuse every ticket. */
function ticketPrefix(prefix: Json): readonly Json[] {
  if (typeof prefix !== 'string' || !prefix.includes('*')) return [prefix]
  throw badInput(
    `The ticket prefix ${JSON.stringify(prefix)} contains "*", which is not a wildcard here.`,
    'Write only the start of the URL, such as https://jira.example.com/browse/OPS-',
  )
}

function withTier(risk: Json, tier: string): Json {
  return withField(risk, tier, withStages)
}

function withStages(holder: Json): Json {
  return withList(holder, 'stages', (stage) => [
    withField(withField(stage, 'share', shareAsNumber), 'labels', labelsAsList),
  ])
}

function shareAsNumber(share: Json): Json {
  const percent = typeof share === 'string' ? /^(\d{1,3})\s?%$/.exec(share.trim())?.[1] : undefined
  return percent === undefined ? share : Number(percent)
}

/** A label's value is text, so `{canary: true}` and `{ring: 1}` mean "true" and "1". YAML has respelled a fraction. */
function labelsAsList(labels: Json): Json {
  if (!isObject(labels)) return labels
  return Object.entries(labels).map(([name, value]): JsonObject => {
    const isWord = typeof value === 'boolean' || Number.isSafeInteger(value)
    return { name, value: isWord ? JSON.stringify(value) : (value ?? null) }
  })
}

function withField(holder: Json, name: string, convert: (value: Json) => Json): Json {
  const value = isObject(holder) ? holder[name] : undefined
  return isObject(holder) && value !== undefined ? { ...holder, [name]: convert(value) } : holder
}

function withList(holder: Json, name: string, convert: (item: Json) => readonly Json[]): Json {
  return withField(holder, name, (list) =>
    Array.isArray(list) ? (list as readonly Json[]).flatMap(convert) : list,
  )
}
