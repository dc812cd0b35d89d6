/** What a review needs to write settings as a file. It loads no parser, so the page may import it. */
export { settingsFormats } from './formats.js'
export { isRawMap, PlainValue, plainWord, type RawMap, type RawValue } from './raw-value.js'
export { fillGaps, gapsIn, hasPlaceholder, requireParts } from './sealed-parts.js'
export { treeAt, treeOf, withoutFilledMappings } from './tree.js'
export { placeText, type WrittenPlace, type PlacedLine } from './write/places.js'
export { lineWriters } from './write/write-settings.js'
export { fitsYamlBlock } from './write/write-yaml.js'
export { needsOrder } from './make-layout.js'
