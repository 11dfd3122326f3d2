import { MINIO } from '../../helpers/conda.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { describeSeeds } from './suite.ts';
import { ADOPTED } from './targets.ts';

describeWithConda(MINIO)('the real MinIO', () => describeSeeds(ADOPTED.minio));
