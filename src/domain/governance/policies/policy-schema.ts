/**
 * The JSON Schema of a policy, for editors and for messages that list all errors at once. The state machine uses the
 * decoder in policy.ts instead, so it never depends on ajv's behaviour. A test compares the two.
 */
import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { dotSegment, ticketForm } from '../../../core/approval/forms/ticket.js'
import { clockChangeForm, offsetForm, zoneNameForm } from '../../../core/approval/forms/zone.js'

const name = { $ref: '#/definitions/name' }
const names = { $ref: '#/definitions/names' }
const glob = { $ref: '#/definitions/glob' }
const duration = { $ref: '#/definitions/duration' }
const lines = { $ref: '#/definitions/lines' }
const tier = { $ref: '#/definitions/tier' }
const stages = { $ref: '#/definitions/stages' }
const prefix = { type: 'string', maxLength: 513, pattern: '^(/[A-Za-z0-9._~-]+)+/$' }
const closed = { type: 'object', additionalProperties: false }

const durationPart = '(0|[1-9][0-9]{0,4})'

function fields<Properties>(required: readonly string[], properties: Properties) {
  return { ...closed, required, properties }
}

function list(maxItems: number, items: object) {
  return { type: 'array', minItems: 1, maxItems, items }
}

function uniqueList(maxItems: number, items: object) {
  return { type: 'array', minItems: 1, maxItems, uniqueItems: true, items }
}

export const policySchema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Countersign policy document, format 1',
  ...closed,
  required: ['format', 'rules'],
  properties: {
    format: { const: 1 },
    rules: list(64, { $ref: '#/definitions/rule' }),
  },
  definitions: {
    name: { type: 'string', pattern: '^[a-z0-9][a-z0-9-]{0,62}$' },
    names: uniqueList(32, name),
    glob: { type: 'string', maxLength: 512, pattern: '^(/[A-Za-z0-9._~*-]+)+$' },
    duration: {
      type: 'string',
      pattern: `^(?=[0-9])(${['d', 'h', 'm', 's'].map((unit) => durationPart + unit).join(')?(')})?$`,
    },
    line: fields(['count', 'group'], {
      count: { type: 'integer', minimum: 1, maximum: 16 },
      group: name,
    }),
    lines: list(8, { $ref: '#/definitions/line' }),
    tier: { ...closed, minProperties: 1, properties: { need: lines, stages } },
    label: fields(['name', 'value'], {
      name: { type: 'string', minLength: 1, maxLength: 64 },
      value: { type: 'string', maxLength: 64 },
    }),
    stages: {
      type: 'array',
      minItems: 2,
      maxItems: 8,
      items: {
        ...closed,
        required: ['bake'],
        minProperties: 2,
        maxProperties: 2,
        properties: {
          share: { type: 'integer', minimum: 1, maximum: 100 },
          labels: list(8, { $ref: '#/definitions/label' }),
          bake: duration,
        },
      },
    },
    window: fields(['days', 'from', 'to'], {
      days: {
        type: 'array',
        minItems: 1,
        uniqueItems: true,
        items: { enum: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] },
      },
      from: duration,
      to: duration,
      zone: fields(['name', 'winter', 'summer', 'from', 'to'], {
        name: { type: 'string', pattern: zoneNameForm.source },
        winter: { type: 'string', pattern: offsetForm.source },
        summer: { type: 'string', pattern: offsetForm.source },
        from: { type: 'string', pattern: clockChangeForm.source },
        to: { type: 'string', pattern: clockChangeForm.source },
      }),
    }),
    rule: {
      ...closed,
      required: ['id', 'paths'],
      properties: {
        id: name,
        note: { type: 'string', maxLength: 1000 },
        kind: { enum: ['ordinary', 'rollback', 'emergency'] },
        paths: uniqueList(32, glob),
        propose: fields(['groups'], { groups: names, agents: { enum: ['never', 'sponsored'] } }),
        need: lines,
        veto: lines,
        distinct: { enum: ['rule', 'global'] },
        keys: { enum: ['device-bound'] },
        secrets: { enum: ['sealed'] },
        notSecret: uniqueList(32, glob),
        ticket: {
          if: { type: 'array' },
          then: uniqueList(8, {
            type: 'string',
            maxLength: 500,
            pattern: ticketForm.source,
            not: { type: 'string', pattern: dotSegment.source },
          }),
          else: { enum: ['required'] },
        },
        notify: uniqueList(8, name),
        checks: list(
          8,
          fields(['name', 'by'], {
            name,
            by: uniqueList(4, name),
          }),
        ),
        risk: { ...closed, minProperties: 1, properties: { medium: tier, high: tier } },
        windows: list(16, { $ref: '#/definitions/window' }),
        open: duration,
        use: duration,
        weakeningDelay: duration,
        stages,
        promote: fields(['from', 'to', 'stood'], {
          from: prefix,
          to: prefix,
          stood: duration,
          except: uniqueList(32, glob),
        }),
        bake: fields(['for'], {
          for: duration,
          watch: names,
          reports: fields(['from'], {
            from: names,
            relays: names,
            applied: { type: 'integer', minimum: 1, maximum: 100 },
          }),
          overlap: { enum: ['allow'] },
        }),
        rollback: {
          oneOf: [
            fields(['plan'], { plan: { const: 'none' } }),
            fields(['plan', 'by'], { plan: { const: 'inverse' }, by: lines, freeze: duration }),
          ],
        },
        ttl: duration,
        origins: list(
          8,
          fields(['from', 'stood', 'need'], { from: name, stood: duration, need: lines }),
        ),
        ratify: fields(['need', 'within', 'else'], {
          need: lines,
          within: duration,
          else: { const: 'inverse' },
        }),
      },
      if: { required: ['kind'], properties: { kind: { const: 'emergency' } } },
      then: {
        required: ['propose', 'need', 'ttl', 'ratify'],
        properties: {
          open: false,
          use: false,
          risk: false,
          windows: false,
          weakeningDelay: false,
          origins: false,
          checks: false,
          stages: false,
          promote: false,
          propose: { type: 'object', properties: { agents: { const: 'never' } } },
        },
      },
      else: { properties: { ttl: false, ratify: false } },
    },
  },
} as const

let compiled: ValidateFunction | undefined

/** Returns every error as `place: message`. */
export function schemaFaults(document: Json): readonly string[] {
  // Compiling takes 20 ms, and most commands do not need it.
  compiled ??= new Ajv({ allErrors: true, strict: true, strictRequired: false }).compile(
    policySchema,
  )
  if (compiled(document)) return []
  return (compiled.errors ?? []).map(faultText)
}

function faultText({ instancePath, message, params }: ErrorObject): string {
  const place = instancePath === '' ? 'the document' : instancePath
  const extra = isObject(params as Json) ? (params as { additionalProperty?: string }) : {}
  const named = extra.additionalProperty === undefined ? '' : ` (${extra.additionalProperty})`
  return `${place}: ${message ?? 'is not valid'}${named}`
}
