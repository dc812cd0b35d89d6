/** Writes test/fixtures/receipts.ndjson: `node dist/test/system/clients/record-receipts.js`, after a build. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../../support/repository.js'
import { linesOf, publishedCases } from './receipt-cases.js'

writeFileSync(
  path.join(repositoryRoot, 'test/fixtures/receipts.ndjson'),
  linesOf(await publishedCases()),
)
