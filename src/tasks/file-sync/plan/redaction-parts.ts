/**
 * Divides a redaction into parts that people approve in one round: new values for what is to be hidden, the other values
 * once more, and the redaction itself. Each has its own rules, and the nodes hold the last back until no reader and no
 * rollback needs the redacted change.
 */
import { partIds } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { ChangeRequest } from '../../../client/changes/index.js'
import { partTitle } from '../../../domain/promotions/index.js'
import type { RewritePlan } from './plan-rewrite.js'
import { afterRewrites, requestOfRewrite, rewriteBefore } from './rewrite-requests.js'

export interface RedactionPart {
  readonly kind: 'replacement' | 'rewrite' | 'redaction'
  readonly request: ChangeRequest
}

const purposes = {
  replacement: 'replace what is to be hidden',
  rewrite: 'write the same values again',
} as const

/** `plan` has the values that stay. `random` has 16 hexadecimal digits. */
export function partsOfRedaction(
  redaction: ChangeRequest,
  replacement: ChangeRequest | undefined,
  plan: RewritePlan,
  random: string,
): readonly RedactionPart[] {
  // A leaked secret must not wait behind the other parts, and no rollback may bring it back.
  const replacing = (replacement === undefined ? [] : [replacement]).map(
    (given): RedactionPart => ({
      kind: 'replacement',
      request: {
        ...given,
        ...definedFields(redaction, ['reason', 'ticket']),
        rollback: { plan: 'none' },
      },
    }),
  )
  const count = replacing.length + plan.rewrites.length + 1
  if (count === 1) return [{ kind: 'redaction', request: redaction }]
  const ids = partIds(random, count)
  const rewriting = plan.rewrites.map((rewrite, at): RedactionPart => {
    const place = { earlier: ids.slice(replacing.length, replacing.length + at), count }
    const request = requestOfRewrite(plan, rewriteBefore(redaction), rewrite, place)
    return { kind: 'rewrite', request }
  })
  const last: RedactionPart = {
    kind: 'redaction',
    request: afterRewrites(redaction, ids.slice(0, -1)),
  }
  return [...replacing, ...rewriting, last].map(({ kind, request }, at) => ({
    kind,
    request: {
      ...request,
      ...definedFields({ changeId: ids[at] }),
      ...(kind !== 'redaction' && {
        title: partTitle(redaction.title ?? '', at + 1, count, purposes[kind]),
      }),
    },
  }))
}
