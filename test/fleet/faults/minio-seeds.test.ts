import { MINIO } from '../../helpers/conda.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { describeSeeds } from './suite.ts';

describeWithConda(MINIO)('the real MinIO', () => describeSeeds('minio', [2, 3]));
