import { readFile, writeFile } from 'node:fs/promises'
import type { Attack } from '../attack.js'

export const filteredExport: Attack = {
  name: 'filtered-export',
  what: 'the operator of a log collector drops or edits lines',
  run: async (record, target) => {
    const { auditor } = target
    const changeId = await target.activate('/prod/payments/audit_fee_eur', 1)
    // A second change follows, because lines missing at the very end only look like an export that is behind.
    await target.certified(await target.activate('/prod/payments/audit_fee_usd', 1))
    const file = auditor.file('export.jsonl')
    await auditor.mustRun('audit', 'export', target.logUrlOf('node-1'), '--out', file)
    const lines = (await readFile(file, 'utf8')).split('\n')

    record.action('drops the lines of one change')
    await writeFile(file, lines.filter((line) => !line.includes(changeId)).join('\n'))
    record.noticed(
      'countersign audit export --check',
      'EXPORT_ALTERED',
      await auditor.run('audit', 'export', '--check', file),
    )

    record.action('changes the name of an approver')
    const renamed = lines.map((line) =>
      line.includes(changeId) ? line.replaceAll('bob', 'eve') : line,
    )
    await writeFile(file, renamed.join('\n'))
    record.noticed(
      'countersign audit export --check',
      'EXPORT_ALTERED',
      await auditor.run('audit', 'export', '--check', file),
    )
  },
}
