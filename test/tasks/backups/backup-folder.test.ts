import path from 'node:path'
import t from 'tap'
import { latestLog } from '../../../src/tasks/backups/backup-folder.js'

await t.test('the newest log is found although the backup has missed an epoch', async (t) => {
  const backup = t.testdir({ log: {}, 'log-2': {}, 'log-3.new': {} })
  t.equal(await latestLog(backup), path.join(backup, 'log-2'))
})
