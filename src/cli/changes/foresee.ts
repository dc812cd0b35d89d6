/** What the nodes' preview says about a proposal, before it is signed. */
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure } from '../../base/failures.js'
import {
  isChoice,
  previewMessage,
  tierIn,
  type ComposedChange,
} from '../../client/changes/index.js'
import type { Preview } from '../../client/api/index.js'
import { needText, whyRulesApply } from '../../domain/changes/index.js'
import { plainJson } from '../present/plain-json.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/**
 * Returns undefined if the preview fails, or would cost a touch of a hardware key: the nodes check the real proposal anyway.
 * A dry run has nothing but the preview, so it insists.
 */
export async function foresee(
  session: Session,
  { message, preview }: ComposedChange,
): Promise<Preview | undefined> {
  if (preview !== undefined) return preview
  const client = await session.client()
  const { signer } = await session.signer()
  if (session.isDryRun) return previewMessage(client, message, signer)
  if (signer.description !== undefined) return undefined
  return previewMessage(client, message, signer).catch(ignoreFailure)
}

export function refusalIn(preview: Preview | undefined): CountersignError | undefined {
  const { result } = preview ?? {}
  return result?.kind === 'refused' ? CountersignError.fromRefusal(result.refusal) : undefined
}

/** Says which approvals the change would need. */
export function needLines(
  { message: { body }, use }: Pick<ComposedChange, 'message' | 'use'>,
  { rules, risk }: Preview,
): string[] {
  const needs = rules.map(
    ({ policy, rule }) =>
      `rule ${escapeLine(policy)}/${escapeLine(rule.id)}: ${needText(rule, tierIn(risk), body.kind)}`,
  )
  const paths = body.ops.map(({ path }) => path)
  return [...(isChoice(use) ? [] : needs), ...whyRulesApply({ rules, paths })]
}

/** It has no id and no fingerprint, because the real proposal gets other ones. */
export function dryRunJson(
  { reviewed: { body, diff } }: ComposedChange,
  preview?: Preview,
): object {
  return {
    ...definedFields(body, ['title', 'kind', 'stages', 'standing', 'lasts']),
    diff: plainJson(diff),
    ...(preview && {
      rules: plainJson(preview.rules),
      ...definedFields(preview, ['risk', 'warnings', 'timing']),
    }),
  }
}
