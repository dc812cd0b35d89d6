// @slow
/**
 * A part of the crash points of the audit log's store (audit-log-crash-points.ts), spread over each life:
 * `.ci/run robustness` takes every one, with each cut of the power. PROPERTY_SEED=N takes others.
 */
import t from 'tap'
import { auditLogCrashPoints, auditLogLives } from './audit-log-crash-points.js'

const chosen = { every: 20, seed: Number(process.env['PROPERTY_SEED'] ?? '1') }

for (const life of Object.keys(auditLogLives)) {
  await t.test(life, async (t) => {
    const { points, failures } = await auditLogCrashPoints(life, chosen)
    t.comment(`${points} crash points`)
    t.same(failures, [])
    t.ok(points > 10)
  })
}
