package raftogram

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

const (
	uploadChunkBytes = 64 << 10
	replayBytesMax   = 4 << 20
)

// File describes an uploaded file.
type File = pb.File

// Upload stores the rest of content as a file. To attach it, list its FileId in [Outgoing.FileIDs] within an hour. An
// empty contentType means application/octet-stream.
//
// An upload may take any time, but a node ends it if content yields nothing for 8 seconds. After a failure it starts
// again, which needs an [io.Seeker] once more than 4 MiB have been read. It gives up after the client's timeout without
// progress. A failed upload may leave an unattached copy, which expires.
func (c *Client) Upload(ctx context.Context, channel, name, contentType string, content io.Reader) (*File, error) {
	return c.UploadWith(ctx, NewFile{Channel: channel, Name: name, ContentType: contentType}, content)
}

// NewFile describes a file for [Client.UploadWith].
type NewFile struct {
	Channel     string
	Name        string
	ContentType string
	DurationMs  uint32 // of a recording, such as a voice message
}

// UploadWith is like [Client.Upload], for a file with more, such as DurationMs.
func (c *Client) UploadWith(ctx context.Context, described NewFile, content io.Reader) (*File, error) {
	ctx, release := c.bind(ctx)
	defer release(nil)
	source, err := newSource(content)
	if err != nil {
		return nil, err
	}
	r := retry{client: c, limit: c.timeout}
	isUnknown := false
	for furthest := int64(0); ; {
		a, e := r.begin(ctx)
		if e != nil {
			return nil, e.withOutcome(isUnknown)
		}
		first := &pb.UploadFileRequest{
			ChannelId: described.Channel, Name: described.Name, ContentType: described.ContentType,
			DurationMs: described.DurationMs, Size: source.size,
		}
		file, err := upload(a, first, source)
		if err == nil || source.err != nil {
			a.end()
			return file, source.err
		}
		e = a.explain(err)
		isUnknown = isUnknown || source.isAtEnd && e.mayBeStored()
		if source.offset > furthest {
			furthest, r.last = source.offset, nil
		}
		if final := r.failed(ctx, a, e); final != nil {
			return nil, final.withOutcome(isUnknown)
		}
		if !source.rewind() {
			return nil, e.withOutcome(isUnknown)
		}
	}
}

func upload(a *attempt, request *pb.UploadFileRequest, source *source) (*File, error) {
	stream, err := pb.NewMessengerClient(a.link.fileConn).UploadFile(a.ctx)
	if err != nil {
		return nil, err
	}
	a.supervise()
	for ; ; request = (&pb.UploadFileRequest{}) {
		if request.Data = source.next(); source.err != nil {
			return nil, source.err // Ending the stream would store the part as a whole file.
		}
		err := stream.Send(request)
		if err != nil && err != io.EOF {
			return nil, err
		}
		if err == io.EOF || source.isAtEnd {
			return stream.CloseAndRecv()
		}
		a.steps.Add(1)
	}
}

// source reads the content of an upload, more than once if it can.
type source struct {
	content io.Reader
	seeker  io.Seeker // nil if content cannot seek
	start   int64
	size    uint64 // 0 if it is unknown
	kept    []byte // without a seeker: what was read from content, up to replayBytesMax
	offset  int64
	isAtEnd bool
	err     error
}

func newSource(content io.Reader) (*source, error) {
	s := &source{content: content}
	seeker, ok := content.(io.Seeker)
	if !ok {
		return s, nil
	}
	start, err := seeker.Seek(0, io.SeekCurrent)
	if err != nil {
		return s, nil // such as an os.File that is a pipe
	}
	if end, err := seeker.Seek(0, io.SeekEnd); err == nil && end > start {
		s.size = uint64(end - start)
	}
	s.seeker, s.start = seeker, start
	_, err = seeker.Seek(start, io.SeekStart)
	return s, err
}

// next returns a new slice each time, because gRPC may still use the previous one.
func (s *source) next() []byte {
	if rest := int64(len(s.kept)) - s.offset; rest > 0 {
		chunk := s.kept[s.offset:][:min(rest, uploadChunkBytes)]
		s.offset += int64(len(chunk))
		return chunk
	}
	chunk := make([]byte, uploadChunkBytes)
	n, err := s.content.Read(chunk)
	if s.isAtEnd = err == io.EOF; !s.isAtEnd {
		s.err = err
	}
	s.offset += int64(n)
	if s.seeker == nil && s.offset <= replayBytesMax {
		s.kept = append(s.kept, chunk[:n]...)
	}
	return chunk[:n]
}

func (s *source) rewind() bool {
	isKept := s.offset <= int64(len(s.kept))
	s.offset, s.isAtEnd = 0, false
	if s.seeker == nil {
		return isKept
	}
	_, err := s.seeker.Seek(s.start, io.SeekStart)
	return err == nil
}

// Download writes a file to w, and verifies its checksum. After a failure it continues where it stopped. It gives up
// after the client's timeout without progress.
func (c *Client) Download(ctx context.Context, fileID string, w io.Writer) (*File, error) {
	ctx, release := c.bind(ctx)
	defer release(nil)
	var file *File
	var offset uint64
	var writeErr error
	hash := sha256.New()
	r := retry{client: c, limit: c.timeout}
	e := r.run(ctx, func(a *attempt) error {
		request := &pb.DownloadFileRequest{FileId: fileID, Offset: offset}
		stream, err := pb.NewMessengerClient(a.link.fileConn).DownloadFile(a.ctx, request)
		if err != nil {
			return err
		}
		a.supervise()
		for writeErr == nil && (file == nil || offset < file.Size) {
			response, err := stream.Recv()
			if err != nil {
				return err
			}
			a.steps.Add(1)
			if file == nil {
				file = response.File
			}
			if len(response.Data) > 0 {
				hash.Write(response.Data)
				offset += uint64(len(response.Data))
				_, writeErr = w.Write(response.Data)
				r.progressed()
			}
		}
		return nil
	})
	switch {
	case e != nil:
		return nil, e
	case writeErr != nil:
		return nil, writeErr
	case hex.EncodeToString(hash.Sum(nil)) != file.Sha256:
		return nil, &Error{Code: codes.DataLoss, Message: "the downloaded file does not match its checksum"}
	}
	return file, nil
}
