/** Writes test/fixtures/receipts.ndjson: `node dist/test/clients/record-receipts.js`, after a build. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../house/repository.js'
import { linesOf, publishedCases } from './receipt-cases.js'

writeFileSync(
  path.join(repositoryRoot, 'test/fixtures/receipts.ndjson'),
  linesOf(await publishedCases()),
)
