/**
 * The JSON Schema of a policy, for editors and for messages that list all errors at once. The state machine uses the
 * decoder in policy.ts instead, so it never depends on ajv's behaviour. A test compares the two.
 */
import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv'
import { isObject } from '../base/unknown-json.js'
import type { Json } from '../signing/index.js'
import { dotSegment, ticketForm } from '../approval/forms/ticket.js'
import { clockChangeForm, offsetForm, zoneNameForm } from '../approval/forms/zone.js'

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

export const policySchema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Countersign policy document, format 1',
  ...closed,
  required: ['format', 'rules'],
  properties: {
    format: { const: 1 },
    rules: { type: 'array', minItems: 1, maxItems: 64, items: { $ref: '#/definitions/rule' } },
  },
  definitions: {
    name: { type: 'string', pattern: '^[a-z0-9][a-z0-9-]{0,62}$' },
    names: { type: 'array', minItems: 1, maxItems: 32, uniqueItems: true, items: name },
    glob: { type: 'string', maxLength: 512, pattern: '^(/[A-Za-z0-9._~*-]+)+$' },
    duration: {
      type: 'string',
      pattern: `^(?=[0-9])(${['d', 'h', 'm', 's'].map((unit) => durationPart + unit).join(')?(')})?$`,
    },
    line: {
      ...closed,
      required: ['count', 'group'],
      properties: { count: { type: 'integer', minimum: 1, maximum: 16 }, group: name },
    },
    lines: { type: 'array', minItems: 1, maxItems: 8, items: { $ref: '#/definitions/line' } },
    tier: { ...closed, minProperties: 1, properties: { need: lines, stages } },
    label: {
      ...closed,
      required: ['name', 'value'],
      properties: {
        name: { type: 'string', minLength: 1, maxLength: 64 },
        value: { type: 'string', maxLength: 64 },
      },
    },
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
          labels: {
            type: 'array',
            minItems: 1,
            maxItems: 8,
            items: { $ref: '#/definitions/label' },
          },
          bake: duration,
        },
      },
    },
    window: {
      ...closed,
      required: ['days', 'from', 'to'],
      properties: {
        days: {
          type: 'array',
          minItems: 1,
          uniqueItems: true,
          items: { enum: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] },
        },
        from: duration,
        to: duration,
        zone: {
          ...closed,
          required: ['name', 'winter', 'summer', 'from', 'to'],
          properties: {
            name: { type: 'string', pattern: zoneNameForm.source },
            winter: { type: 'string', pattern: offsetForm.source },
            summer: { type: 'string', pattern: offsetForm.source },
            from: { type: 'string', pattern: clockChangeForm.source },
            to: { type: 'string', pattern: clockChangeForm.source },
          },
        },
      },
    },
    rule: {
      ...closed,
      required: ['id', 'paths'],
      properties: {
        id: name,
        note: { type: 'string', maxLength: 1000 },
        kind: { enum: ['ordinary', 'rollback', 'emergency'] },
        paths: { type: 'array', minItems: 1, maxItems: 32, uniqueItems: true, items: glob },
        propose: {
          ...closed,
          required: ['groups'],
          properties: { groups: names, agents: { enum: ['never', 'sponsored'] } },
        },
        need: lines,
        veto: lines,
        distinct: { enum: ['rule', 'global'] },
        keys: { enum: ['device-bound'] },
        secrets: { enum: ['sealed'] },
        notSecret: { type: 'array', minItems: 1, maxItems: 32, uniqueItems: true, items: glob },
        ticket: {
          if: { type: 'array' },
          then: {
            type: 'array',
            minItems: 1,
            maxItems: 8,
            uniqueItems: true,
            items: {
              type: 'string',
              maxLength: 500,
              pattern: ticketForm.source,
              not: { type: 'string', pattern: dotSegment.source },
            },
          },
          else: { enum: ['required'] },
        },
        notify: { type: 'array', minItems: 1, maxItems: 8, uniqueItems: true, items: name },
        checks: {
          type: 'array',
          minItems: 1,
          maxItems: 8,
          items: {
            ...closed,
            required: ['name', 'by'],
            properties: {
              name,
              by: { type: 'array', minItems: 1, maxItems: 4, uniqueItems: true, items: name },
            },
          },
        },
        risk: { ...closed, minProperties: 1, properties: { medium: tier, high: tier } },
        windows: {
          type: 'array',
          minItems: 1,
          maxItems: 16,
          items: { $ref: '#/definitions/window' },
        },
        open: duration,
        use: duration,
        weakeningDelay: duration,
        stages,
        promote: {
          ...closed,
          required: ['from', 'to', 'stood'],
          properties: {
            from: prefix,
            to: prefix,
            stood: duration,
            except: { type: 'array', minItems: 1, maxItems: 32, uniqueItems: true, items: glob },
          },
        },
        bake: {
          ...closed,
          required: ['for'],
          properties: {
            for: duration,
            watch: names,
            reports: {
              ...closed,
              required: ['from'],
              properties: {
                from: names,
                relays: names,
                applied: { type: 'integer', minimum: 1, maximum: 100 },
              },
            },
            overlap: { enum: ['allow'] },
          },
        },
        rollback: {
          oneOf: [
            { ...closed, required: ['plan'], properties: { plan: { const: 'none' } } },
            {
              ...closed,
              required: ['plan', 'by'],
              properties: { plan: { const: 'inverse' }, by: lines, freeze: duration },
            },
          ],
        },
        ttl: duration,
        origins: {
          type: 'array',
          minItems: 1,
          maxItems: 8,
          items: {
            ...closed,
            required: ['from', 'stood', 'need'],
            properties: { from: name, stood: duration, need: lines },
          },
        },
        ratify: {
          ...closed,
          required: ['need', 'within', 'else'],
          properties: { need: lines, within: duration, else: { const: 'inverse' } },
        },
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
