/** What approvers see of an OpenTofu or Terraform plan (docs/guides/deployments.md#approve-an-infrastructure-plan). */
import { isObject } from '../../base/unknown-json.js'

/** `other` is an action of a later version. `provision` lists the resources that may run commands. */
export const planActions = [
  'destroy',
  'destroyThenCreate',
  'createThenDestroy',
  'forget',
  'other',
  'provision',
  'update',
  'create',
  'import',
  'move',
  'read',
  'output',
] as const

export type PlanAction = (typeof planActions)[number]

/** One line for each resource of an action: its address, and the names of the attributes concerned. No values. */
export type PlanSummary = Readonly<Partial<Record<PlanAction, readonly string[]>>>

export function isPlanSummary(value: unknown): value is PlanSummary {
  const isLines = (lines: unknown): boolean =>
    Array.isArray(lines) && lines.length > 0 && lines.every((line) => typeof line === 'string')
  return (
    isObject(value) &&
    Object.entries(value).every(
      ([action, lines]) => planActions.some((known) => known === action) && isLines(lines),
    )
  )
}
