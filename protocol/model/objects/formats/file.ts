/**
 * The formats of types that are stored in versions and pieces (`../files/`). A file is bytes; a document is
 * an encoded value.
 */
import type { FileKind } from '../../../base/contract/files.ts';
import { decode, encode } from '../../../base/wire/codec.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { newStampId, removeService } from '../../services/write.ts';
import { readFileContent, writeFileVersion } from '../files/content.ts';
import { objectHeadersOf } from '../headers.ts';
import { fileContentShape } from '../types/shapes.ts';
import type { StorageFormat } from './format.ts';

export const fileStorageFormat: StorageFormat = {
  held: ({ table }, { type }) => objectHeadersOf(table, FILE_GROUPS.about, type),
  open: (state, _type, { id }) => readFileContent(state, id) ?? undefined,
  misfit: () => null,
  write: (state, { type }, name, value) =>
    writeFileVersion(
      state,
      newStampId(state),
      { kind: type as FileKind, name, ...fileContentShape(value, '') },
      null,
    ),
  end: (state, { id }) => removeService(state, id),
};

export const documentStorageFormat: StorageFormat = {
  ...fileStorageFormat,
  open(state, _type, { id }) {
    const bytes = readFileContent(state, id)?.bytes;
    return bytes && decode(bytes);
  },
  write(state, type, name, value, namesakes) {
    fileStorageFormat.write(state, type, name, { bytes: encode(value), isFolder: false }, namesakes);
    // No rollback needs an old document. Only the previous one stays, so that it serves while the rows of the
    // new one arrive.
    for (const { id } of namesakes.slice(1)) removeService(state, id);
  },
};
