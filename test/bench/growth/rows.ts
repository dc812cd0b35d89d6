/** All rows. complete.test.ts fails if a command, RPC or route has neither a row nor a reason. */
import { commandRows } from './command-rows.js'
import type { GrowthRow } from './company.js'
import { routeRows, rpcRows } from './read-rows.js'

export const growthRows: readonly GrowthRow[] = [...rpcRows, ...routeRows, ...commandRows]

/** What has no row, by the reason. */
export const notTimed: Readonly<Record<string, readonly string[]>> = {}
