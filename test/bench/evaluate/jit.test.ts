/** The evaluation on public data, on two small projects that the test makes up. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { evaluateJit } from './jit.js'
import { sectionLines } from './section.js'
import { integers } from '../../domain/risk/planted.js'

const columns = 'ns,nd,nf,entrophy,la,ld,lt,fix,ndev,age,nuc,exp,rexp,sexp'

/** Changes with more lines have more bugs. No other feature predicts them. */
function project(seed: number): string {
  const draw = integers(seed, 1000)
  const rows = Array.from({ length: 250 }, (_, at) => {
    const features = columns.split(',').map(() => draw.next().value)
    const bug = features[4]! > draw.next().value ? 1 : 0
    return [at, `c${at}`, 1_500_000_000 + at * 86_400, bug, bug, ...features].join(',')
  })
  return [`,_id,date,bug,__,${columns}`, ...rows, ''].join('\n')
}

await t.test(
  'each project of the folder is judged, beside what lines added say alone',
  async (t) => {
    const folder = t.testdir({ 'a_k_feature.csv': project(3), 'b_k_feature.csv': project(4) })
    const section = await evaluateJit(folder)
    const auc = section.tables[0]!
    t.same(auc.columns, ['project', 'lines added', 'LR-JIT', 'batch', 'online', 'cold'])
    t.same(
      auc.rows.map(([name]) => name),
      ['a', 'b', 'mean'],
    )
    for (const figure of auc.rows.flatMap(([, ...figures]) => figures)) t.ok(Number(figure) > 0.65)
    t.ok(sectionLines(section).some((line) => /^ {2}mean +0\.\d{4}/.test(line)))
    await t.rejects(evaluateJit(t.testdir({})), /holds no file named/)
    writeFileSync(path.join(folder, 'c_k_feature.csv'), 'a,b\n1,2\n')
    await t.rejects(evaluateJit(folder), /c_k_feature.csv has no column ns/)
  },
)
