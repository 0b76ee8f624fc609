/** The formats of types that are stored in versions and pieces (`../files/`). A file is bytes; a document is an encoded value. */
import type { FileKind } from '../../../base/contract/files.ts';
import { decode, encode } from '../../../base/wire/codec.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { newId, removeService } from '../../services/write.ts';
import { readContent, writeVersion } from '../files/content.ts';
import { headersOf } from '../headers.ts';
import { content } from '../types/shapes.ts';
import type { Format } from './format.ts';

export const fileFormat: Format = {
  held: ({ table }, { type }) => headersOf(table, FILE_GROUPS.about, type),
  open: (state, _type, { id }) => readContent(state, id) ?? undefined,
  misfit: () => null,
  write: (state, { type }, name, value) =>
    writeVersion(state, newId(state), { kind: type as FileKind, name, ...content(value, '') }, null),
  end: (state, { id }) => removeService(state, id),
};

export const documentFormat: Format = {
  ...fileFormat,
  open(state, _type, { id }) {
    const bytes = readContent(state, id)?.bytes;
    return bytes && decode(bytes);
  },
  write(state, type, name, value, namesakes) {
    fileFormat.write(state, type, name, { bytes: encode(value), isFolder: false }, namesakes);
    // No rollback needs an old document. Only the previous one stays, so that it serves while the rows of the new one arrive.
    for (const { id } of namesakes.slice(1)) removeService(state, id);
  },
};
