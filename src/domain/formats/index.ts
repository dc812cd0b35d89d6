/** Readers for the files that people write or export: documents, settings, dates and time series. */
export { readChecksums, type Checksum } from './checksums.js'
export { DocumentFields } from './documents/fields.js'
export { policyAsSigned } from './documents/policy-spelling.js'
export { parseDocumentText, readDocument } from './documents/read-document.js'
export { readSchemaFile, type SchemaFile } from './documents/read-schema.js'
export {
  documentBytesMax,
  readBytes,
  readJsonBytes,
  readTextFile,
  decodeFile,
} from './documents/read-text.js'
export { convertFlags, type ConvertedFlags } from './flags/convert-flags.js'
export { momentText, parseMoment, parseMomentInFile } from './parse-moment.js'
export { parseSince } from './parse-since.js'
export { readSamples, readSamplesText, readSeries } from './series/read-series.js'
export { looksLikeTime, readTimes } from './series/sample-times.js'
export { readConfiguration, readKnownGood, type KnownGood } from './settings/configuration-file.js'
export {
  inFormat,
  isRawMap,
  ParseError,
  PlainValue,
  remarksOn,
  valueAt,
  type RawValue,
  type RawMap,
} from './settings/raw-value.js'
export { editSettings } from './settings/edit/edit-settings.js'
export { makeLayout, needsOrder, type PlacedSetting } from './settings/make-layout.js'
export { treeAsParsed } from './settings/flat-names.js'
export { closedJson, closedText, readBack } from './settings/read-back.js'
export {
  fieldPathOf,
  gapsIn,
  hasPlaceholder,
  isPlaceholder,
  joinParts,
  listOfPart,
  openWithParts,
  requireParts,
  requireScalar,
  stepOfName,
  stepsOfItems,
} from './settings/sealed-parts.js'
export { setMember, spellingOf, type Spelling } from './settings/spelling.js'
export {
  isEmptyMapping,
  jsonOf,
  laidOut,
  layoutPathsOver,
  spellingAt,
  treeAt,
  treeOf,
  withoutFilledMappings,
} from './settings/tree.js'
export { formatOf, settingsFormats, type SettingsFormat } from './settings/formats.js'
export {
  parseTyped,
  readValues,
  readValuesText,
  type SettingsReading,
} from './settings/read-values.js'
export type { ConfigurationFile, FileSetting, Unread } from './settings/flat-settings.js'
export { readManifest } from './kubernetes/read-manifest.js'
export { summarizePlan } from './infrastructure-plan.js'
export { configMapNameOf } from './settings/write/write-configmap.js'
export { flatVariableName, variablesOf } from './settings/write/write-env.js'
export {
  lineWriters,
  quotedFor,
  quotedTreeFor,
  writeSettings,
} from './settings/write/write-settings.js'
export { isDataFile, readOneValue } from './settings/read-one-value.js'
export { expansionsIn } from './settings/expansions.js'
export { readDelivered } from './settings/read-delivered.js'
