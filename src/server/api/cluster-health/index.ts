/** What a node knows of its disk, of backups, and of other things that need an operator soon (docs/operating/monitoring.md). */
export { Maintenance } from './maintenance.js'
export { Protection } from './protection.js'
